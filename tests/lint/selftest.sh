#!/usr/bin/env bash
# A check that cannot fail is a defect: one bad tree per rule of lint.py, and a good one.
# shellcheck disable=SC2016  # back quotes of Markdown, not of the shell
set -euo pipefail
lint=$(dirname "$(realpath "$0")")/lint.py
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree=$work/tree
bad=0

good_tree() {
    rm -rf "$tree"
    mkdir -p "$tree/common/base" "$tree/node/disk"
    cat >"$tree/ARCHITECTURE.md" <<'MD'
# Sub-folders
| sub-folder | holds |
|---|---|
| `node/disk` | sums |
| `common/base` | words |
MD
    printf 'ROOMS += %s\n' node/disk common/base >"$tree/layers.mk"
    local path
    for path in common/base/word common/base/tool node/disk/sum; do
        local guard=VS_${path^^}_H
        guard=${guard//\//_}
        printf '/* %s.%s */\n#ifndef %s\n#define %s\n\n#include <stdint.h>\n\n#endif\n' \
            "$path" "$([[ $path = *tool ]] || echo ' Pure.')" "$guard" "$guard" >"$tree/$path.h"
        printf '/* %s. */\n#include "%s.h"\n\nint %s(void)\n{\n    return 0;\n}\n' \
            "$path" "$path" "$(basename "$path")" >"$tree/$path.c"
    done
    echo '# sources' >"$tree/common/module.mk"
}

# says RULE FILE: lint has a finding of that rule in that file, and no other.
says() {
    local rule=$1 file=$2 out
    if out=$("$lint" "$tree"); then
        echo "selftest: $rule: nothing was found in the bad tree for $file"
        bad=1
    elif ! grep -q "^$file:[0-9]*: $rule: " <<<"$out" || grep -qv "^$file:[0-9]*: $rule: " <<<"$out"; then
        echo "selftest: $rule: expected for $file, got:"
        echo "$out"
        bad=1
    fi
    good_tree
}

# append FILE TEXT...: lines at the end of a file of the tree
append() {
    local file=$1
    shift
    printf '%s\n' "$@" >>"$tree/$file"
}

# times N TEXT: the line N times
times() {
    local i
    for ((i = 0; i < $1; i++)); do
        echo "$2"
    done
}

good_tree
"$lint" "$tree" || { echo "selftest: the good tree has findings"; bad=1; }

append common/base/tool.c '#include "node/disk/sum.h"'; says order common/base/tool.c
append common/base/tool.c '#include "tool.h"'; says include common/base/tool.c
append node/disk/sum.c '#include "common/base/tool.h"'; says pure node/disk/sum.c
append node/disk/sum.c '#include <pthread.h>'; says pure node/disk/sum.c
append node/disk/sum.c 'int f(void);' 'int f(void)' '{' '    return printf("x");' '}'; says pure node/disk/sum.c
append common/base/tool.c '#include <rocksdb/c.h>'; says door common/base/tool.c
append common/base/tool.c '#include <curl/curl.h>'; says door common/base/tool.c
append common/base/tool.c 'int f(char *a)' '{' '    strcpy(a, "x");' '}'; says banned common/base/tool.c
append common/base/tool.c 'int f(void)' '{' '    return rand();' '}'; says banned common/base/tool.c
append common/base/tool.c 'int f(void)' '{' '    return time(0);' '}'; says banned common/base/tool.c
append common/base/tool.c 'int f(void *p)' '{' '    return pthread_create(p, 0, 0, 0);' '}'
says banned common/base/tool.c
append common/base/tool.c 'int f(void)' '{' '    return system("ls");' '}'; says banned common/base/tool.c
append common/base/tool.c 'int f(void)' '{' '    return fork();' '}'; says banned common/base/tool.c
times 195 'int x;' >>"$tree/common/base/tool.h"; says length common/base/tool.h
times 600 'int x;' >>"$tree/common/base/tool.c"; says length common/base/tool.c
{ echo '/* main. */'; times 250 'int x;'; } >"$tree/common/base/tool_main.c"
says length common/base/tool_main.c
{ printf 'int f(void)\n{\n'; times 69 '    g();'; echo '}'; } >>"$tree/common/base/tool.c"
says length common/base/tool.c
append common/base/tool.c "/* $(printf 'x%.0s' {1..100}) */"; says length common/base/tool.c
sed -i 1d "$tree/common/base/tool.c"; says comment common/base/tool.c
sed -i '/#define/d' "$tree/common/base/tool.h"; says guard common/base/tool.h
append common/base/tool.c "/* TO""DO later */"; says marker common/base/tool.c
append common/base/tool.c 'int x; '; says text common/base/tool.c
append common/module.mk ''; says text common/module.mk
printf '/* no newline */' >>"$tree/common/base/tool.c"; says text common/base/tool.c
printf '\r\n' >>"$tree/common/module.mk"; says text common/module.mk
echo 'ls | gr''ep -qx a' >"$tree/common/new.sh"; says pipe common/new.sh
printf '/* new */\n' >"$tree/common/new.c"; says rooms common/new.c
echo '| `common/gone` | nothing |' >>"$tree/ARCHITECTURE.md"; says rooms ARCHITECTURE.md
sed -i '/`node.disk`/d' "$tree/ARCHITECTURE.md"; says rooms ARCHITECTURE.md
for room in common/gone common/base; do
    echo "ROOMS += $room" >>"$tree/layers.mk"
    echo "| \`$room\` | empty, or listed twice |" >>"$tree/ARCHITECTURE.md"; says rooms layers.mk
done
for n in {1..60}; do echo '/* One of many. */' >"$tree/node/disk/f$n.c"; done; says rooms node/disk
touch "$tree/notes.txt"; says root notes.txt
sed -i 's/^#endif/int word(void);\n&/' "$tree/common/base/word.h"; says uncalled common/base/word.h
sed -i 's/^#endif/\/* NEEDSWORK: nobody speaks yet. *\/\nint word(void);\n&/' "$tree/common/base/word.h"
"$lint" "$tree" || { echo "selftest: uncalled: a marked function is a finding"; bad=1; }
append common/base/tool.c 'int f(void)' '{' '    return word();' '}'
sed -i '/NEEDSWORK/d' "$tree/common/base/word.h"
"$lint" "$tree" || { echo "selftest: uncalled: a called function is a finding"; bad=1; }

# clang-tidy reads the rules of the tree that a file lies in.
cp "$(dirname "$lint")/../../.clang-tidy" "$tree"
append common/base/tool.c 'int f(int a)' '{' '    if (a)' '        return 1;' '    else' '        return 1;' '}'
! clang-tidy-22 --quiet "$tree/common/base/tool.c" -- -I"$tree" >/dev/null 2>&1 || {
    echo "selftest: clang-tidy: nothing was found in a bad file"
    bad=1
}

# python_js.sh: each tool finds its fault; exempt files are not checked, and tests need no types.
good_tree
mkdir -p "$tree/tests/lint" "$tree/bench"
printf '%s\n' bench/old.py bench/old.js bench/gone.py >"$tree/tests/lint/exempt.txt"
echo 'import os' | tee "$tree/bench/old.py" >"$tree/tests/unused.py"
echo 'const unused = 1;' >"$tree/tests/unused.js"
printf 'def f(a):\n    return a\n' | tee "$tree/tests/untyped.py" >"$tree/bench/untyped.py"
echo 'export const f = (a) => a;' | tee "$tree/bench/old.js" "$tree/tests/untyped.js" >"$tree/bench/untyped.js"
echo 'export { f } from "./old.js";' >"$tree/bench/imports.js"
! out=$("$(dirname "$lint")/python_js.sh" "$tree") || { echo "selftest: python_js.sh accepts a bad tree"; bad=1; }
found=$(grep -oE '(tests|bench)/\w+\.(py|js)' <<<"$out" | sort -u | xargs) || :
[ "$found" = "bench/gone.py bench/untyped.js bench/untyped.py tests/unused.js tests/unused.py" ] || {
    echo "selftest: python_js.sh: unexpected findings: $out"
    bad=1
}

# links.py: a page with every accepted kind of reference, then one fault at a time.
lint=$(dirname "$lint")/links.py
good_pages() {
    mkdir -p "$tree/docs" "$tree/build"
    touch "$tree/build/made.txt"
    cat >"$tree/docs/PAGE.md" <<'MD'
# Add `a` disk, now
## Again
## Again
[up](../ARCHITECTURE.md#sub-folders) [here](#add-a-disk-now) [second](#again-1) [directory](../node) [web](https://example.org/node/x)
`node/disk/sum.c`, `node/disk/sum`, `node/disk/*.h`, `node/disk/NAME.c`, `node/<part>/sum.c`, ARCHITECTURE.md and common/base.
Not cited: `node/n3`, `/srv/node/gone`, `DATA/node/gone`, `build/gone`, `[code](gone)`.
```
# No heading
[code](gone)
```
MD
}
good_tree
good_pages
"$lint" "$tree" || { echo "selftest: links.py: the good tree has findings"; bad=1; }
while read -r rule text; do
    good_pages
    append docs/PAGE.md "$(printf '%b' "$text")"
    says "$rule" docs/PAGE.md
done <<'FAULTS'
link [page](GONE.md)
link [relative to the page, not to the root](ARCHITECTURE.md)
link ![image](gone.png "title")
link [`code` in the text](gone)
link [name]: gone.txt
link [build output](../build/made.txt)
link [outside the tree](../../tree/ARCHITECTURE.md)
anchor [own page](#gone)
anchor [other page](../ARCHITECTURE.md#gone)
anchor [comment in a code block](#no-heading)
anchor [third of two](#again-2)
path `node/disk/gone.c`
path See node/disk/gone.c.
path `node/disk/gone*.c`
path `node/gone/NAME.c`
path `GONE.md`
path ```\nbash ./node/gone.sh\n```
FAULTS

lint=$(dirname "$lint")/manual.py
good_manual() {
    mkdir -p "$tree"/docs/{operations,reference} "$tree/meta/report" "$tree/tests/e2e/cases"
    printf 'cured_by %s true\n' known other >"$tree/tests/e2e/cases/known.sh"
    echo '[a](operations/TROUBLESHOOTING.md) [b](reference/OPTIONS.md)' >"$tree/docs/README.md"
    echo '| `known`, `untested` | not `other` |' >"$tree/docs/operations/TROUBLESHOOTING.md"
    echo '`KNOWN`' >"$tree/docs/reference/OPTIONS.md"
    echo 'problem_begin(p, s, "known"); getenv("KNOWN"); /* docs/README.md */' >"$tree/meta/report/rule.c"
}
good_tree
good_manual
"$lint" "$tree" || { echo "selftest: manual.py: the good tree has findings"; bad=1; }
while read -r rule file text; do
    good_manual
    append "$file" "$text"
    says "$rule" "$file"
done <<'FAULTS'
cause meta/report/rule.c problem_begin(p, s, "other", "A title");
remedy meta/report/rule.c problem_begin(p, s, "untested", "A title");
variable node/disk/sum.c getenv("OTHER");
page node/disk/sum.h /* docs/GONE.md */
page node/disk/sum.h /* GONE.md */
index docs/NEW.md # New
FAULTS

exit $bad
