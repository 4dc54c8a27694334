/* reclaim.pml: one id from its reservation until its register is reclaimed (docs/CHUNKPAXOS.md, "Reclaiming registers").
 *
 * Three acceptors. Ballot 0 is the owner's ACCEPT0 of a LIVE value; it arrives at any time, also long after the session was closed.
 * Ballots 1..P are classic proposers. Each creates the register if it is absent, keeps what it finds (a read or a repair), or writes a
 * TOMB once the id is released. A request that was sent may arrive at any later time, repeatedly, or never, so any acceptor may be away
 * during the deletion. A restart changes nothing here, because an acceptor adds a range and deletes the record in one synced batch.
 * The session is aborted at any time, committed with a file that has the chunk (after the create succeeded), or committed without it.
 *
 * The reclaimer reads the horizon, lists the register at two acceptors, and reads it from a quorum if one of them has a record. From
 * then on each acceptor may replace its record by a range, at any time or never.
 * -DJOIN: a new member replaces acceptor 2. After the fence it copies the record and then the range from 0 and from 1, which may
 * reclaim meanwhile.
 *
 * Properties (assertions): no acceptor is final or has a TOMB while a file has the chunk or may get it; an operation that begins after
 * a TOMB was reported reports a TOMB.
 *
 * Run: tests/models/run.sh, or  spin -DJOIN -a reclaim.pml; gcc -O2 -DSAFETY -DNOREDUCE pan.c -o pan; ./pan -E -m100000
 *
 * MUT 1 the naive deletion: a chosen TOMB is deleted, and no range remembers it
 *     2 the naive deletion after every acceptor has the TOMB: a late ACCEPT0 or create still revives the id
 *     3 the reclaimer ignores the session                4 it reads the horizon after the list
 *     5 it lists only one acceptor                       6 a final acceptor acknowledges any value
 *     7 one final answer is reported without writing it back
 *     8 the new member does not copy the ranges          9 it copies the ranges before the records */
#ifndef MUT
#define MUT 0
#endif
#define P 2
#define ABSENT 0
#define LIVE 1
#define TOMB 2
#define FINAL 9     /* the ballot of a final register; an accepted ballot b is kept as b+1, and none as 0 */
#define MAJ(m) ((m)==3 || (m)>=5)
#define OPEN 0
#define LINKED 1
#define RELEASED 2  /* aborted, or the file was deleted */
#define UNUSED 3    /* committed without this id */
byte ses;
byte prom[3], accb[3], val[3]; bool rng[3];
byte pst[P+1];      /* proposer: 0 idle, 1 preparing, 2 accepting, 3 done */
byte got[P+1];      /* acceptors that have promised, or accepted */
byte hb[P+1], pv[P+1]; bool mix[P+1];   /* highest accepted ballot among the promises, its value, whether they differ */
bool late[P+1];     /* the operation began after a TOMB was reported */
bool created, tombed;
byte rst, ra, rb;   /* reclaimer: 0 horizon, 1 and 2 list, 3 and 4 read, 5 may reclaim, 6 horizon of mutant 4; first answer */
byte jst;           /* new member: 0 before the fence, 1..4 copying, 5 it votes */
hidden byte i;

#define BAL(a) (rng[a] -> FINAL : accb[a])
#define VAL(a) (rng[a] -> TOMB : val[a])
#define VOTING (jst==0 || jst==5)
#define UNUSABLE assert(ses==RELEASED || ses==UNUSED)
inline report(b,v) { assert(!late[b] || v==TOMB); if :: v==TOMB -> tombed=1; UNUSABLE :: v==LIVE -> created=1 :: else fi }
inline finish(b) { pst[b]=3; got[b]=0; hb[b]=0; pv[b]=0; mix[b]=0; late[b]=0 }
inline ack(a,b,v) { got[b]=got[b]|(1<<a); if :: MAJ(got[b]) -> report(b,v); got[b]=7; late[b]=0 :: else fi }
inline send(b,v) { pv[b]=v; pst[b]=2; got[b]=0; mix[b]=0; if :: hb[b]!=FINAL -> hb[b]=0 :: else fi }

#define ACC0(a) \
  :: d_step{ VOTING && pst[0]==2 && BAL(a)==0 && prom[a]==0 -> accb[a]=1; val[a]=LIVE; ack(a,0,LIVE) } \
  :: d_step{ VOTING && pst[0]==2 && BAL(a)==FINAL && MUT==6 -> ack(a,0,LIVE) }
#define PREP(b,a) \
  :: d_step{ VOTING && pst[b]==1 && (prom[a]<b || BAL(a)==FINAL) && !(got[b]&(1<<a)) -> if :: BAL(a)!=FINAL -> prom[a]=b :: else fi; \
       if :: got[b]!=0 && hb[b]!=BAL(a) -> mix[b]=1 :: else fi; got[b]=got[b]|(1<<a); \
       if :: BAL(a)>hb[b] -> hb[b]=BAL(a); pv[b]=VAL(a) :: else fi }
#define ACC(b,a) \
  :: d_step{ VOTING && pst[b]==2 && hb[b]!=FINAL && BAL(a)<=b && prom[a]<=b -> prom[a]=b; accb[a]=b+1; val[a]=pv[b]; ack(a,b,pv[b]) } \
  :: d_step{ VOTING && pst[b]==2 && hb[b]==FINAL -> if :: !rng[a] -> prom[a]=0; accb[a]=FINAL; val[a]=TOMB :: else fi; ack(a,b,TOMB) }
#define PROP(b) \
  :: d_step{ VOTING && pst[b]==0 && (b==1 || pst[b-1]>0) -> pst[b]=1; late[b]=tombed } \
  :: d_step{ pst[b]==1 && MAJ(got[b]) && (!mix[b] || (MUT==7 && hb[b]==FINAL)) -> report(b,pv[b]); finish(b) } \
  :: d_step{ pst[b]==1 && MAJ(got[b]) -> send(b,(pv[b]==TOMB -> TOMB : LIVE)) } \
  :: d_step{ pst[b]==1 && MAJ(got[b]) && ses==RELEASED -> send(b,TOMB) } \
  PREP(b,0) PREP(b,1) PREP(b,2) ACC(b,0) ACC(b,1) ACC(b,2)

#define LISTED(a) (!rng[a] && (prom[a]>0 || accb[a]>0))
#define CLEARED (MUT==4 -> 6 : 5)
#define RECLAIM(a) \
  :: d_step{ VOTING && rst==1 -> if :: LISTED(a) -> rst=3 :: !LISTED(a) && MUT==5 -> rst=5 :: else -> rst=2; ra=a fi } \
  :: d_step{ VOTING && rst==2 && a!=ra -> rst=(LISTED(a) -> 3 : CLEARED); ra=0 } \
  :: d_step{ VOTING && rst==3 && VAL(a)!=LIVE -> rst=4; ra=a; rb=BAL(a) } \
  :: d_step{ VOTING && rst==4 && a!=ra && BAL(a)==rb -> rst=CLEARED; ra=0; rb=0 } \
  :: d_step{ rst==5 && !rng[a] && MUT!=1 && MUT!=2 -> UNUSABLE; rng[a]=1; prom[a]=0; accb[a]=0; val[a]=0 } \
  :: d_step{ MUT==1 && tombed && val[a]==TOMB -> prom[a]=0; accb[a]=0; val[a]=0 }

/* Operations begin again in the new epoch, so nothing that was sent or answered before counts. */
inline fence() { i=1; do :: i<=P -> if :: pst[i]>0 -> finish(i) :: else fi; i++ :: else -> break od; got[0]=0;
  if :: rst==2 || rst==4 -> rst--; ra=0; rb=0 :: else fi; prom[2]=0; accb[2]=0; val[2]=0; rng[2]=0 }
inline copy_record(a) { if :: !rng[2] && accb[a]>accb[2] -> accb[2]=accb[a]; val[2]=val[a]; prom[2]=(accb[a]==FINAL -> 0 : accb[a]-1) :: else fi }
inline copy_range(a) { if :: rng[a] && MUT!=8 -> rng[2]=1; prom[2]=0; accb[2]=0; val[2]=0 :: else fi }

init {
  end: do
  :: d_step{ pst[0]==0 -> pst[0]=2; late[0]=tombed }
  :: d_step{ ses==OPEN && created -> ses=LINKED }
  :: d_step{ ses==OPEN -> ses=UNUSED }
  :: d_step{ ses==OPEN || ses==LINKED -> ses=RELEASED }
  ACC0(0) ACC0(1) ACC0(2)
  PROP(1) PROP(2)
  :: d_step{ rst==0 && (ses!=OPEN || MUT==3 || MUT==4) -> rst=1 }
  :: d_step{ rst==6 && ses!=OPEN -> rst=5 }
  RECLAIM(0) RECLAIM(1) RECLAIM(2)
#if MUT==2
  :: d_step{ tombed && val[0]==TOMB && val[1]==TOMB && val[2]==TOMB -> i=0; do :: i<3 -> prom[i]=0; accb[i]=0; val[i]=0; i++ :: else -> break od; i=0 }
#endif
#ifdef JOIN
  :: d_step{ jst==0 -> fence(); jst=1 }
  :: d_step{ jst==(MUT==9 -> 2 : 1) -> copy_record(0); jst++ }
  :: d_step{ jst==(MUT==9 -> 1 : 2) -> copy_range(0); jst++ }
  :: d_step{ jst==(MUT==9 -> 4 : 3) -> copy_record(1); jst++ }
  :: d_step{ jst==(MUT==9 -> 3 : 4) -> copy_range(1); jst++ }
#endif
  od }
