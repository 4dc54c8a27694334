/* sim_systems: what is simulated, and the mutants (docs/CHUNKPAXOS.md, "Verification"). */
#include "tests/sim/sim_journal.h"
#include "tests/sim/sim_read.h"
#include "tests/sim/sim_reg.h"
#include "tests/sim/sim_repair.h"
#include "tests/sim/sim_system.h"

const struct sim_system *const sim_systems[] = { &sim_reg_system, &sim_journal_system,
                                                 &sim_read_system, &sim_repair_system };
const unsigned sim_systems_count = sizeof(sim_systems) / sizeof(sim_systems[0]);

const struct sim_mutant sim_mutants[] = {
    { 1, "registers", "ACCEPT0 admitted although a promise exists", 1 },
    { 2, "registers", "ACCEPT ignores the promise", 1 },
    { 3, "registers", "a wiped acceptor rejoins", 1 },
    { 4, "journal", "an entry is acknowledged before it is durable", 1 },
    { 5, "registers", "a read returns the highest value without agreement", 1 },
    { 6, "registers", "ballots without pid", 1 },
    { 7, "registers", "acknowledgements counted over epochs and phases", 1 },
    { 8, "registers", "a refused compare-and-set is not written back", 1 },
    { 9, "registers", "round 0 used again after a restart", 1 },
    { 10, "registers", "CREATE where something was accepted", 1 },
    { 11, "registers", "the epoch opens when fewer than a majority are fenced", 1 },
    { 12, "registers", "the newcomer takes the rest from one member of the fence only", 1 },
    { 13, "journal", "a journal entry applied twice on a retry", 1 },
    { 14, "journal", "a deposed leader answers a strict read", 18574 },
    { 15, "journal", "truncated slots answered as empty", 1 },
    { 16, "journal", "no phase 1 after an epoch change", 1 },
    { 17, "journal", "a strict read before recovered slots are chosen", 1 },
    { 18, "registers", "a fragment that a repair left alone counts as one that is not named", 1 },
    { 19, "registers", "a late member takes the records of fewer than a majority", 1 },
    { 20, "registers", "the last page of the background copy makes the mark", 1 },
    { 21, "registers", "an absent register of a closed session is dropped without a TOMB", 1 },
    { 22, "registers", "a fragment of a higher generation goes before the register is raised", 1 },
    { 23, "journal", "a follower applies a record of another ballot", 1 },
    { 24, "journal", "the leader counts itself unasked", 7785 },
    { 25, "reads", "an answer does not close the circuit breaker", 1 },
    { 26, "reads", "a silent store is not suspected", 1 },
    { 27, "reads", "the store with the best score gets every read", 1 },
    { 28, "reads", "hedges cost more than their allowance", 7112 },
    { 29, "reads", "a read fails although fragments are left to ask for", 1 },
    { 30, "reads", "a probe counts no more than a read", 1 },
    { 31, "reads", "a late read is noticed with the next answer only", 1 },
    { 32, "repair", "a fragment that moves keeps its generation", 1 },
    { 33, "repair", "a repair does not raise the generation of the register", 1 },
    { 34, "repair", "two fragments stay in one failure domain", 1 },
    { 35, "repair", "a chunk changes its form although failure domains are missing", 1 },
    { 36, "reads", "nothing is fetched ahead beyond the low water", 1 },
    { 37, "reads", "memory of what is on its way does not count", 1 },
    { 38, "reads", "a player counts as a copy for ever", 1 },
    { 39, "repair", "a fragment stays where its chunk does not belong", 1 },
    { 40, "repair", "a lost fragment waits for a store where its chunk belongs", 1 },
    { 41, "repair", "fragments stay on a crowded machine", 1 },
    { 60, "registers", "a TOMB is deleted, and no range remembers it", 1 },
    { 61, "registers", "a final register acknowledges another value", 1 },
    { 62, "registers", "a range includes the ids of an open session", 1 },
    { 63, "registers", "a range includes ids that are reserved later", 1 },
    { 64, "registers", "a new member does not copy the ranges", 6394 },
};
const unsigned sim_mutants_count = sizeof(sim_mutants) / sizeof(sim_mutants[0]);
