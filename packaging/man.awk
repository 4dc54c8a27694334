# Merges the help of a command and of its subcommands into one man page; see man.sh.

function escaped(text) {
    gsub(/\\/, "\\e", text)
    gsub(/-/, "\\-", text)
    return text ~ /^[.']/ ? "\\&" text : text
}

# Words to type are bold, and placeholders italic.
function marked(text) {
    text = escaped(text)
    gsub(/(\\-|[a-z_])+/, "\\fB&\\fR", text)
    gsub(/[A-Z][A-Z]+/, "\\fI&\\fR", text)
    gsub(/ N$/, " \\fIN\\fR", text)
    return text
}

function add(section, text) { body[section] = body[section] text "\n" }

function print_section(section) {
    if (section in body) printf ".SH \"%s\"\n%s", section, body[section]
}

# The first line of a help: "NAME - SUMMARY".
index($0, name) == 1 && /^[a-z -]+ - / {
    title = substr($0, 1, index($0, " - ") - 1)
    if (summary == "") summary = substr($0, length(title) + 4)
    else add("DESCRIPTION", ".SS \"" escaped(title) "\"")
    heading = ""
    next
}
/^Usage: / {
    heading = "Usage"
    if ($0 !~ /SUBCOMMAND \[ARG/) add("SYNOPSIS", ".br\n" marked(substr($0, 8)))
    next
}
/^$/ { heading = ""; is_paragraph_open = 0; next }
heading == "Usage" { sub(/^ +/, ""); add("SYNOPSIS", marked($0)); next }
!is_paragraph_open && /^[A-Z][A-Za-z ]*:$/ {
    heading = substr($0, 1, length($0) - 1)
    section = heading ~ /^(Options|Examples|Exit status|Files)$/ ? toupper(heading) : "COMMANDS"
    if (section == "COMMANDS" && heading !~ /^(Subcommands|Common commands)$/) add(section, ".SS \"" heading "\"")
    next
}
heading == "" { add("DESCRIPTION", (is_paragraph_open++ ? "" : ".PP\n") escaped($0)); next }
heading ~ /^(Subcommands|Common commands)$/ { next }
heading == "Examples" {
    if (!seen[section, $0]++) add(section, ".PP\n.EX\n" escaped(substr($0, 3)) "\n.EE")
    next
}
# An entry of a list: "  TERM  TEXT", continued by lines with a deeper indent. Subcommands repeat entries.
/^  [^ ]/ {
    term = substr($0, 3)
    sub(/  .*/, "", term)
    $0 = substr($0, length(term) + 3)
    is_repeated = seen[section, term]++
    if (!is_repeated) add(section, ".TP\n" (section == "FILES" ? "\\fI" escaped(term) "\\fR" : marked(term)))
}
!is_repeated && NF { sub(/^ +/, ""); add(section, escaped($0)) }

END {
    printf ".TH %s 1 \"\" \"V-Stack %s\" \"V-Stack Manual\"\n.nh\n.ad l\n", toupper(page), version
    printf ".SH NAME\n%s \\- %s\n", escaped(page), escaped(summary)
    sub(/^\.br\n/, "", body["SYNOPSIS"])
    sub(/^\.PP\n/, "", body["DESCRIPTION"])
    sub(/^\.PP\n/, "", body["EXAMPLES"])
    gsub(/"\n\.PP\n/, "\"\n", body["DESCRIPTION"])
    count = split("SYNOPSIS,DESCRIPTION,COMMANDS,OPTIONS,EXAMPLES,EXIT STATUS,FILES", sections, ",")
    for (i = 1; i <= count; i++) print_section(sections[i])
    print ".SH \"SEE ALSO\""
    count = split(see, pages, " ")
    for (i = 1; i <= count; i++)
        if (pages[i] != page) printf ".BR \\%%%s (1),\n", escaped(pages[i])
    print "and the guides in \\fIshare/doc/vstack\\fR."
}
