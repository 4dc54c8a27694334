# Completion of vstackfs for fish. The program supplies the words, so they fit the installed version.
complete -c vstackfs -a '(vstackfs --complete (commandline -opc)[2..] 2>/dev/null)'
