# V-Stack: one Makefile, no recursion. `make help` lists the targets.

VARIANT ?= release
BUILD   ?= build/$(VARIANT)
PREFIX  ?= /usr/local
DESTDIR ?=

ROOMS :=
include layers.mk

# As many jobs as there are processors, unless -j says otherwise.
ifeq ($(filter -j%,$(MAKEFLAGS)),)
MAKEFLAGS += -j$(shell nproc)
endif

# With ccache, if it is installed: a new checkout compiles only what no other has compiled.
CC_coverage := clang-22 -w
ifeq ($(origin CC),default)
CC := $(if $(shell command -v ccache),ccache )$(or $(CC_$(VARIANT)),gcc)
endif
AR ?= ar

# ---- flags -------------------------------------------------------------------------------------

VARIANTS       := release debug asan tsan coverage lag
FLAGS_release  := -O2
FLAGS_lag      := -O2
FLAGS_debug    := -O0
FLAGS_asan     := -O1 -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
FLAGS_tsan     := -O1 -fsanitize=thread -fno-omit-frame-pointer
# %c maps the counters to a file, so they include processes that are killed, call _exit() or run in the sandbox.
# gcov would lose those: it writes its counters at exit. %m: one file per program.
FLAGS_coverage := -O1 -fprofile-instr-generate=$(abspath $(BUILD))/profiles/%c%m.profraw -fcoverage-mapping \
                  -fprofile-update=atomic -mllvm -runtime-counter-relocation
ifeq ($(filter $(VARIANT),$(VARIANTS)),)
$(error VARIANT=$(VARIANT) is not known; use one of: $(VARIANTS))
endif

# Warnings are errors for developers and CI (WERROR=1, and `make lint`). A newer compiler must not stop a user's build.
WERROR   ?= $(if $(filter lint,$(MAKECMDGOALS)),1)
WARNINGS := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes$(if $(filter 1,$(WERROR)), -Werror)
PACKAGES := fuse3 libcurl libmicrohttpd libcjson libisal openssl libavformat libavcodec libavutil \
            libseccomp

PKG_CONFIG ?= pkg-config

# Asked once, when first used: `make deps test` has installed the packages by then.
PKG_CFLAGS = $(eval PKG_CFLAGS := $$(shell $(PKG_CONFIG) --cflags $(PACKAGES)))$(PKG_CFLAGS)
PKG_LIBS   = $(eval PKG_LIBS := $$(shell $(PKG_CONFIG) --libs $(PACKAGES)))$(PKG_LIBS)

LANGUAGE := -std=gnu23 -D_GNU_SOURCE -I.
# Since GCC 15, `{ 0 }` and designated initializers need not clear the rest of a union, or padding. Requests and keys are
# compared, hashed and sent as bytes. clang clears both, and does not know the option.
ZEROING  := $(if $(findstring clang,$(CC)),,-fzero-init-padding-bits=all)

ALL_CFLAGS  = $(LANGUAGE) $(ZEROING) -g -pthread $(WARNINGS) $(FLAGS_$(VARIANT)) $(PKG_CFLAGS) $(CPPFLAGS) $(CFLAGS)
ALL_LDFLAGS = -pthread $(FLAGS_$(VARIANT)) -Wl,--as-needed $(LDFLAGS)
ALL_LIBS    = $(filter-out -lssl,$(PKG_LIBS)) -lgnutls -lutf8proc -luchardet -lmount -lexpat -lm

# ---- sources -----------------------------------------------------------------------------------

PROGRAMS         := vstackfs vstack-meta vstack-node
vstackfs_SRCS    := fs/admin/commands/vstackfs_main.c
vstack-meta_SRCS := meta/daemon/meta_main.c
vstack-node_SRCS := node/daemon/node_main.c
$(foreach r,$(ROOMS),$(eval $r_SRCS := $$(filter-out %_main.c,$$(sort $$(wildcard $r/*.c)))))

# $(call from,meta/kv): it and the sub-folders below it.
from     = $(if $(filter $1,$(firstword $2)),$2,$(call from,$1,$(wordlist 2,$(words $2),$2)))
# $(call archives,meta/kv): the archives a file of it may need, in link order.
$(foreach r,$(ROOMS),$(eval $r_ARCHIVES := $(foreach b,$(call from,$r,$(ROOMS)),$(BUILD)/$b.a)))
archives = $($1_ARCHIVES)
objects  = $(patsubst %.c,$(BUILD)/obj/%.o,$1)

.DEFAULT_GOAL := all
include $(sort $(wildcard bench/module.mk packaging/module.mk tests/*/module.mk))

IN_EACH_TEST  := tests/support/keep_memory.c tests/support/thread_note.c
SUPPORT_SRCS  := $(filter-out %/all.c $(IN_EACH_TEST),$(sort $(wildcard tests/support/*.c)))
UNIT_TESTS    := $(sort $(wildcard tests/unit/*/test_*.c tests/unit/*/*/test_*.c tests/unit/*/*/*/test_*.c tests/unit/*/*/*/*/test_*.c))
CONTRACTS     := $(sort $(wildcard tests/contract/*/*/test_*.c))
FUZZ_TARGETS  := $(sort $(wildcard tests/fuzz/fuzz_*.c))
BENCHES       := $(sort $(wildcard bench/*_bench.c))

# $(call owner,tests/unit/meta/kv/test_dump.c): meta/kv. Tests of tests/ may need everything.
owner = $(or $(filter $(ROOMS),$(patsubst tests/unit/%/,%,$(patsubst tests/contract/%/,%,$(dir $1)))),$(firstword $(ROOMS)))

# FOLDER=node, FOLDER=node/disk: only the tests of that folder's files. T=test_codec: only those of that name.
FOLDER ?=
T ?=
chosen = $(foreach t,$1,$(if $(and $(or $(if $(FOLDER),,y),$(filter $(FOLDER) $(addsuffix /%,$(FOLDER)),$(call owner,$t))),$(or $(if $(T),,y),$(filter $(basename $(notdir $t)),$(T)))),$t))
test_program = $(patsubst %.c,$(BUILD)/%,$1)

UNIT_PROGRAMS     := $(call test_program,$(call chosen,$(UNIT_TESTS)))
CONTRACT_PROGRAMS := $(call test_program,$(call chosen,$(CONTRACTS)))
# Each fuzz target's corpus as a plain test.
REPLAY_PROGRAMS   := $(call test_program,$(call chosen,$(FUZZ_TARGETS)))

# ---- rules -------------------------------------------------------------------------------------

.PHONY: all deps demo demo-stop test test-programs test-losses test-extended test-sanitized test-slow coverage test-timing test-unit screenshots test-e2e release-check test-long fuzz bench bench-scale unit lint format help clean
.DELETE_ON_ERROR:

# These goals install what is missing before anything is compiled; the others only say so.
INSTALLING := deps test demo lint
DEPS_FIRST := $(if $(filter $(INSTALLING),$(MAKECMDGOALS)),deps)

all: $(addprefix $(BUILD)/,$(PROGRAMS)) ## build the programs (VARIANT=release|debug|asan|tsan|coverage|lag)

# Objects are built again when the command line changes, not whenever a makefile does.
$(BUILD)/flags: FORCE | $(DEPS_FIRST)
	@mkdir -p $(@D)
	@packaging/compiler.sh check $(CC)
	@$(PKG_CONFIG) --exists $(PACKAGES) libutf8proc uchardet mount expat || { echo "Libraries are missing. Install them with: make deps" >&2; exit 1; }
	@packaging/libraries.sh $(PKG_CONFIG)
	@echo '$(CC) $(ALL_CFLAGS)' | cmp -s - $@ || echo '$(CC) $(ALL_CFLAGS)' >$@
FORCE:

# FILE_CFLAGS: of single files. Not added to ALL_CFLAGS, which $(BUILD)/flags would inherit: everything is built anew.
$(BUILD)/obj/%.o: %.c $(BUILD)/flags
	@mkdir -p $(@D)
	@echo "  CC    $<"
	@$(CC) $(ALL_CFLAGS) $(FILE_CFLAGS) -MMD -MP -c -o $@ $<

# RocksDB is loaded when it is needed, by the name that the dynamic linker would look for.
%/meta/kv/librocks.o: FILE_CFLAGS = -DLIBROCKSDB=$(shell readelf -d "$$($(CC) -print-file-name=librocksdb.so)" | sed -n 's/.*SONAME.*\[\(.*\)\]/\1/p')

# The files of the web pages, and those for the directories of nodes, are compiled into these objects.
embedders = $(BUILD)/obj/$1.o $(BUILD)/fuzz/obj/$1.o
$(call embedders,common/page/page): $(filter-out %.c %.h,$(wildcard common/page/*))
$(call embedders,fs/web/page): $(wildcard fs/web/page/*)
$(call embedders,node/directory/node_readme): node/directory/README.txt node/directory/vstack-extract.py
$(call embedders,meta/daemon/page): $(wildcard meta/daemon/page/*)

# The list makes an archive anew when a source file is gone, too.
define archive_rule
$(BUILD)/$1.list: FORCE
	@mkdir -p $$(@D)
	@echo '$($1_SRCS)' | cmp -s - $$@ || echo '$($1_SRCS)' >$$@
$(BUILD)/$1.a: $(call objects,$($1_SRCS)) $(BUILD)/$1.list
	@echo "  AR    $$@"
	@rm -f $$@ && $(AR) rcsD $$@ $$(filter %.o,$$^)
endef
$(foreach r,$(ROOMS),$(eval $(call archive_rule,$r)))

$(BUILD)/libsupport.a: $(call objects,$(SUPPORT_SRCS))
	@echo "  AR    $@"
	@rm -f $@ && $(AR) rcsD $@ $(filter %.o,$^)

# The commit is in this object alone, so that a new commit recompiles nothing else.
$(BUILD)/version.c: FORCE
	@mkdir -p $(@D)
	@printf '#include "common/base/version.h"\nconst char *vs_version(void) { return VS_VERSION "+%s"; }\n' \
	    "$$(packaging/commit.sh)" >$@.$$$$ && if cmp -s $@.$$$$ $@; then rm $@.$$$$; else mv $@.$$$$ $@; fi
$(BUILD)/version.o: $(BUILD)/version.c common/base/version.h $(BUILD)/flags
	@echo "  CC    $<"
	@$(CC) $(ALL_CFLAGS) -c -o $@ $<

# What a variant links into the programs alone.
SRCS_lag    := tests/support/twins/lag.c
LDFLAGS_lag := $(foreach f,pthread_mutex_lock pthread_setname_np files_close_writer,-Xlinker --wrap=$f)

define program_rule
$(BUILD)/$1: $(call objects,$($1_SRCS) $(SRCS_$(VARIANT))) $(BUILD)/version.o $(call archives,$(patsubst %/,%,$(dir $(firstword $($1_SRCS)))))
	@echo "  LD    $$@"
	@$(CC) $$(ALL_LDFLAGS) $(LDFLAGS_$(VARIANT)) -o $$@ $$^ $$(ALL_LIBS)
endef
$(foreach p,$(PROGRAMS),$(eval $(call program_rule,$p)))

# The tests of a sub-folder are linked into one program, `all`. Each test file has a link to it, and started
# by that name the program runs that file's tests: a file stands for one process.
#
# Tests that start themselves again, or bring a function of their own in place of one that exists, have a
# program each. TEST_EXTRA: sources that it needs besides (a module.mk of tests/ sets it, too).
tests/unit/ingest/put/test_live_EXTRA       := tests/support/twins/cutter_fake.c
tests/unit/fs/mount/report/test_backup_EXTRA     := tests/support/twins/fsync_fail.c
tests/unit/fs/mount/inbox/test_tables_full_EXTRA := tests/support/twins/table_fail.c
extra = $($(basename $1)_EXTRA)
ALONE := $(shell grep -lE '^int main.int argc|^void .malloc|^int getaddrinfo|_default_options.void' $(UNIT_TESTS) $(CONTRACTS))
ALONE := $(sort $(ALONE) $(foreach t,$(UNIT_TESTS),$(if $(call extra,$t),$t)))

# Which of them these are decides how a test is compiled.
$(BUILD)/alone.list: FORCE
	@mkdir -p $(@D)
	@echo '$(ALONE)' | cmp -s - $@ || echo '$(ALONE)' >$@
$(call objects,$(UNIT_TESTS) $(CONTRACTS)): $(BUILD)/alone.list

# Objects, not members of libsupport.a: no test calls them.
EACH_TEST   := $(call objects,$(IN_EACH_TEST))
# With lld, if it is installed: it links in half the time, and there are a hundred programs of tests.
TEST_LIBS   := -lcmocka -Wl,--wrap=pthread_create $(if $(shell command -v ld.lld),-fuse-ld=lld)

define test_rule
$(call test_program,$1): $(call objects,$1 $(call extra,$1)) $(EACH_TEST) $(BUILD)/libsupport.a $(call archives,$(firstword $(ROOMS)))
	@mkdir -p $$(@D)
	@echo "  LD    $$@"
	@$(CC) $$(ALL_LDFLAGS) -o $$@ $$^ $$(ALL_LIBS) $$(TEST_LIBS)
endef
$(foreach t,$(ALONE),$(eval $(call test_rule,$t)))

# $(call together_rule,FOLDER,TESTS): their main functions get the names of their files.
define together_rule
$(call objects,$2): FILE_CFLAGS = -Dmain=$$(basename $$(@F))_main -Wno-missing-prototypes
$(BUILD)/$1/all.list: FORCE
	@mkdir -p $$(@D)
	@echo '$(foreach t,$2,TEST($(basename $(notdir $t))))' | cmp -s - $$@ || echo '$(foreach t,$2,TEST($(basename $(notdir $t))))' >$$@
$(BUILD)/$1/all: tests/support/all.c $(BUILD)/$1/all.list $(call objects,$2) $(EACH_TEST) $(BUILD)/libsupport.a $(call archives,$(firstword $(ROOMS)))
	@echo "  LD    $$@"
	@$(CC) $$(ALL_CFLAGS) -DTESTS='"$$@.list"' $$(ALL_LDFLAGS) -o $$@ $$(filter-out %.list,$$^) $$(ALL_LIBS) $$(TEST_LIBS)
$(call test_program,$2): $(BUILD)/$1/all
	@ln -sf all $$@
endef
TOGETHER := $(filter-out $(ALONE),$(UNIT_TESTS) $(CONTRACTS))
$(foreach d,$(sort $(dir $(TOGETHER))),$(eval $(call together_rule,$(d:/=),$(filter $(d)test_%,$(TOGETHER)))))

# They start real daemons.
$(call test_program,$(CONTRACTS)): | $(BUILD)/vstack-node $(BUILD)/vstack-meta

# So are the fuzz targets, to go through their corpus.
$(call objects,$(FUZZ_TARGETS)): FILE_CFLAGS = -DLLVMFuzzerTestOneInput=$(basename $(@F))
$(BUILD)/tests/fuzz/all.list: FORCE
	@mkdir -p $(@D)
	@echo '$(foreach t,$(FUZZ_TARGETS),TARGET($(basename $(notdir $t))))' | cmp -s - $@ || echo '$(foreach t,$(FUZZ_TARGETS),TARGET($(basename $(notdir $t))))' >$@
$(BUILD)/tests/fuzz/all: tests/fuzz/replay.c $(BUILD)/tests/fuzz/all.list $(call objects,$(FUZZ_TARGETS)) $(BUILD)/libsupport.a $(call archives,$(firstword $(ROOMS)))
	@echo "  LD    $@"
	@$(CC) $(ALL_CFLAGS) -DTARGETS='"$@.list"' $(ALL_LDFLAGS) -o $@ $(filter-out %.list,$^) $(ALL_LIBS) -lcmocka
$(call test_program,$(FUZZ_TARGETS)): $(BUILD)/tests/fuzz/all
	@ln -sf all $@

define bench_rule
$(BUILD)/$(1:.c=): $(call objects,$1 $($(notdir $(1:.c=))_SRCS)) $(BUILD)/libsupport.a $(call archives,$(firstword $(ROOMS))) | $(BUILD)/vstack-node $(BUILD)/vstack-meta $(BUILD)/vstackfs
	@mkdir -p $$(@D)
	@echo "  LD    $$@"
	@$(CC) $$(ALL_LDFLAGS) -o $$@ $$^ $$(ALL_LIBS)
endef
$(foreach b,$(BENCHES) bench/scale_library.c,$(eval $(call bench_rule,$b)))

# libFuzzer comes with clang: everything once more, with its eyes in it.
FUZZ_CC     ?= clang-22
FUZZ_BUILD  := $(BUILD)/fuzz
FUZZ_CFLAGS  = $(LANGUAGE) -g -O1 -pthread -fno-omit-frame-pointer -fno-sanitize-recover=all $(PKG_CFLAGS)
FUZZ_SRCS   := $(foreach r,$(ROOMS),$($r_SRCS)) $(SUPPORT_SRCS)
FUZZ_BINS   := $(patsubst tests/fuzz/%.c,$(FUZZ_BUILD)/%,$(call chosen,$(FUZZ_TARGETS)))
# Seconds for each target.
FUZZ_S ?= 60

# The check of pointer overflow also rejects NULL + 0, the end of an empty array, which C2y defines.
$(FUZZ_BUILD)/obj/%.o: %.c $(BUILD)/flags Makefile
	@mkdir -p $(@D)
	@echo "  CLANG $<"
	@$(FUZZ_CC) $(FUZZ_CFLAGS) $(FILE_CFLAGS) -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize=pointer-overflow -MMD -MP -c -o $@ $<

$(FUZZ_BUILD)/libfuzzed.a: $(patsubst %.c,$(FUZZ_BUILD)/obj/%.o,$(FUZZ_SRCS))
	@rm -f $@ && $(AR) rcsD $@ $^

.SECONDARY: $(patsubst %.c,$(FUZZ_BUILD)/obj/%.o,$(FUZZ_TARGETS))
$(FUZZ_BUILD)/fuzz_%: $(FUZZ_BUILD)/obj/tests/fuzz/fuzz_%.o $(FUZZ_BUILD)/libfuzzed.a
	@echo "  LD    $@"
	@$(FUZZ_CC) -pthread -fsanitize=fuzzer,address,undefined -o $@ $^ $(ALL_LIBS) -lcmocka

deps: ## install the missing Debian packages (says which; needs root or sudo then)
	@tests/tools/deps.sh build demo $(if $(filter-out demo,$(MAKECMDGOALS)),test) $(if $(filter deps lint models,$(MAKECMDGOALS)),lint)

# ---- tests -------------------------------------------------------------------------------------

# Mounts under a sanitizer are slow: their limits stretch.
LIMIT_FACTOR ?= $(if $(filter asan tsan,$(VARIANT)),4,1)
RUN_TESTS     = LIMIT_FACTOR=$(LIMIT_FACTOR) VARIANT=$(VARIANT) tests/run.sh $(BUILD)
CASES        := $(sort $(wildcard tests/e2e/cases/*.sh))
# CASE=kill9: only the cases with that word in their name.
CASE ?=
chosen_cases  = $(foreach c,$(CASES),$(if $(or $(if $(CASE),,y),$(findstring $(CASE),$(notdir $c))),$c))
BUILT_PROGRAMS = $(addprefix $(BUILD)/,$(PROGRAMS))

TEST_PROGRAMS  = $(UNIT_PROGRAMS) $(CONTRACT_PROGRAMS) $(REPLAY_PROGRAMS)
listed_cases   = $(patsubst %,tests/e2e/cases/%.sh,$(shell grep '^[a-z]' $1))
CORE_CASES    := $(call listed_cases,tests/e2e/core.txt)

test: $(BUILT_PROGRAMS) $(TEST_PROGRAMS) $(CORE_CASES) ## install, build, run the unit tests and the core end-to-end cases (UNIT_ONLY=1: no cases)
	@$(RUN_TESTS) $(TEST_PROGRAMS) $(if $(UNIT_ONLY),,$(filter $(CORE_CASES),$(chosen_cases)))

test-programs: $(BUILT_PROGRAMS) $(TEST_PROGRAMS) ## build the programs and the unit tests, and run nothing

# $(call by_speed,TESTS): without those of tests/slow.txt that this commit leaves out; with SLOW=1, all of that list alone.
as_patterns = $(foreach t,$1,%/$t %/$t.sh)
SLOW_TESTS  = $(call as_patterns,$(shell grep '^[a-z]' tests/slow.txt))
LEFT_OUT    = $(call as_patterns,$(shell tests/tools/left_out.sh))
by_speed    = $(if $(SLOW),$(filter $(SLOW_TESTS),$1),$(filter-out $(LEFT_OUT),$1))

test-losses: $(BUILT_PROGRAMS) ## the cases that guard against a loss of data; `make test-extended` includes them
	@$(RUN_TESTS) $(call listed_cases,tests/e2e/losses.txt)

test-extended: $(BUILT_PROGRAMS) $(BUILD)/bench/scale_library ## the cases that `make test` leaves out; of those in tests/slow.txt, this commit's share
	@! command -v npm >/dev/null || tests/tools/js_tools.sh --install >/dev/null
	@$(RUN_TESTS) $(call by_speed,$(filter-out $(CORE_CASES),$(chosen_cases)))

SANITIZED_CASES := $(filter tests/e2e/cases/model_%,$(CASES)) $(if $(filter asan,$(VARIANT)),$(call listed_cases,tests/e2e/sanitized.txt))
test-sanitized: $(BUILT_PROGRAMS) $(TEST_PROGRAMS) $(SANITIZED_CASES) ## with VARIANT=asan or tsan: unit tests and model cases; asan adds tests/e2e/sanitized.txt
	@$(RUN_TESTS) $(call by_speed,$(TEST_PROGRAMS) $(filter $(SANITIZED_CASES),$(chosen_cases)))

test-slow: ## all cases and sanitizer runs in tests/slow.txt, of which .ci/run takes a share
	@failed=; for goal in test-extended 'test-sanitized VARIANT=asan' 'test-sanitized VARIANT=tsan'; do \
	    $(MAKE) --no-print-directory $$goal SLOW=1 || failed=1; done; [ -z "$$failed" ]

ifeq ($(VARIANT),coverage)
coverage: $(BUILT_PROGRAMS) $(BUILD)/bench/scale_library $(TEST_PROGRAMS)
	@rm -rf $(BUILD)/profiles
	@$(RUN_TESTS) $(TEST_PROGRAMS) $(chosen_cases); status=$$?; tests/tools/coverage.sh $(BUILD) && exit $$status
else
coverage: ## run the unit tests and all cases, and print line coverage per directory (T, FOLDER and CASE select tests)
	@tests/tools/deps.sh build demo test coverage
	@$(MAKE) --no-print-directory VARIANT=coverage coverage
endif

# The tests with checks that only VS_TIMING=1 enables (tests/support/timing.h).
TIMED := $(shell grep -lE 'timely|timing_is_checked|VS_TIMING|await [0-9]' $(UNIT_TESTS) $(CONTRACTS) $(CASES))
TIMED_PROGRAMS := $(call test_program,$(call chosen,$(filter %.c,$(TIMED))))
test-timing: $(BUILT_PROGRAMS) $(TIMED_PROGRAMS) ## the tests' assertions on speed and latency; needs an idle machine
	@VS_TIMING=1 JOBS=1 $(RUN_TESTS) $(TIMED_PROGRAMS) $(filter $(TIMED),$(chosen_cases))

test-unit: $(TEST_PROGRAMS) ## unit and contract tests (FOLDER=node: of that folder's files)
	@$(RUN_TESTS) $^

# NAME=VARIANT: docs/images/NAME.webp is that picture of tests/e2e/web_screens.py.
SCREENSHOTS := storage=storage-1366-light problems=problems-1366-light problems-phone=problems-390-dark posters=posters-1366-dark \
    photos-phone=undo-390-light player=player-1366-light trash=trash-1366-light replace=replace-1366 settings=settings-1366
screenshots: $(BUILT_PROGRAMS) ## those of the web page in docs/images, made by its test; all others stay in $(BUILD)/screenshots
	@tests/tools/js_tools.sh --install >/dev/null && mkdir -p $(BUILD)/screenshots docs/images
	@unshare --mount sh -c 'mount -t tmpfs tmpfs /mnt && mkdir /mnt/videos && CASE_DIR=/mnt/videos exec "$$@"' - \
	    env SHOTS=$(abspath $(BUILD))/screenshots bash tests/e2e/cases/web_screens.sh
	@SHOTS=$(abspath $(BUILD))/screenshots bash tests/e2e/cases/web_settings.sh
	@for s in $(SCREENSHOTS); do ffmpeg -nostdin -v error -y -i $(BUILD)/screenshots/$${s#*=}.png -quality 85 docs/images/$${s%=*}.webp || exit 1; done

test-e2e: $(BUILT_PROGRAMS) $(BUILD)/bench/scale_library ## the cases on a real mount (CASE=word: those with it in their name)
	@$(RUN_TESTS) $(chosen_cases)

# STEP='long-* timing': only the steps that match.
STEP ?= *
release-check: $(BUILT_PROGRAMS) $(TEST_PROGRAMS) $(BUILD)/bench/scale_library ## everything that .ci/run leaves out; resumes, and prints a table (STEP='long-*': only those)
	@tests/tools/deps.sh build demo test lint ci coverage release
	@set -f; tests/release.sh $(BUILD) $(STEP)

test-long: release-check ## another name for release-check

fuzz: $(FUZZ_BINS) ## libFuzzer on every parser, FUZZ_S=60 seconds each (T=fuzz_codec: only that one); needs `tests/tools/deps.sh coverage`
	@failed=; for t in $^; do name=$$(basename $$t); mkdir -p $(FUZZ_BUILD)/corpus/$$name; echo "== $$name"; \
	    ASAN_OPTIONS=quarantine_size_mb=8 $$t -max_total_time=$(FUZZ_S) -rss_limit_mb=3000 -timeout=30 -print_final_stats=1 -artifact_prefix=$(FUZZ_BUILD)/$$name- \
	        $(FUZZ_BUILD)/corpus/$$name $$(ls -d tests/fuzz/corpus/$$name 2>/dev/null) || failed="$$failed $$name"; \
	done; [ -z "$$failed" ] || { echo "failed:$$failed"; exit 1; }

unit: $(TEST_PROGRAMS) ## run test programs with their own output: make unit T=test_codec
	$(if $(and $(T)$(FOLDER),$(if $^,,y)),$(error no test program matches T=$(T) FOLDER=$(FOLDER)))
	@set -e; for t in $^; do echo "== $$t"; $$t; done

# T=store_bench: only that one. BENCH_DIR: the disk that is measured (default /tmp).
BENCH_PROGRAMS := $(patsubst %.c,$(BUILD)/%,$(foreach b,$(BENCHES),$(if $(or $(if $(T),,y),$(filter $(basename $(notdir $b)),$(T))),$b)))
bench: $(BENCH_PROGRAMS) ## measurements as lines "name value unit" (T=store_bench: only that one)
	@set -e; for b in $^; do echo "== $$(basename $$b)"; $$b; done

bench-scale: $(BUILD)/bench/scale_library ## libraries of up to 10^7 chunks below BENCH_DIR; see docs/PERFORMANCE.md
	VSTACKFS=$(BUILD)/vstackfs SCALE_LIBRARY=$< bench/scale.py $(or $(BENCH_DIR),/tmp)

# clang-tidy reads the files of a folder whose objects are new since it found nothing there. One process for many files
# costs a third of one for each. Two sources are left out, which only compile with the list of tests they run.
TIDY_DIRS := $(sort $(patsubst %/,%,$(dir $(shell find $(sort $(dir $(ROOMS))) tests bench -name '*.c'))))

# $(call tidy_rule,FOLDER,SOURCES)
define tidy_rule
$(BUILD)/tidy/$1.clean: $(call objects,$2) .clang-tidy tests/.clang-tidy
	@mkdir -p $$(@D)
	@echo "  TIDY  $1"
	@tests/lint/clean.py clang-tidy-22 $(BUILD)/obj $$(if $$(filter %.clang-tidy,$$?),$2,$$(patsubst $(BUILD)/obj/%.o,%.c,$$(filter %.o,$$?))) \
	    -- $(LANGUAGE) $$(PKG_CFLAGS) >$$(@:.clean=.txt) && touch $$@ || [ -s $$(@:.clean=.txt) ]
endef
$(foreach d,$(TIDY_DIRS),$(eval $(call tidy_rule,$d,$(filter-out tests/support/all.c tests/fuzz/replay.c,$(sort $(wildcard $d/*.c))))))

lint: $(TIDY_DIRS:%=$(BUILD)/tidy/%.clean) | $(DEPS_FIRST) ## check layers, purity, lengths, format, scripts and links; run clang-tidy
	@tests/lint/run.sh $(TIDY_DIRS:%=$(BUILD)/tidy/%.txt)

format: ## clang-format every source file
	@git ls-files -co --exclude-standard '*.c' '*.h' | xargs clang-format -i

# ---- the rest ----------------------------------------------------------------------------------

demo: $(BUILT_PROGRAMS) ## mount, store a sample video, play it; leaves it mounted (DEMO_DIR=folder)
	@VSTACKFS=$(abspath $(BUILD))/vstackfs mount-examples/demo.sh start

demo-stop: ## unmount the demo
	@VSTACKFS=$(abspath $(BUILD))/vstackfs mount-examples/demo.sh stop

clean: ## remove build/
	rm -rf build

help: ## this list
	@awk -F ':.*## ' '/^[a-z][a-z0-9-]*:.*## / { printf "  make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

-include $(shell test -d $(BUILD) && find $(BUILD) -name '*.d' -path '*/obj/*')
