"""The commands, options and operands of the programs, as their --help prints them from their tables."""
import re
import subprocess
from dataclasses import dataclass, field

DAEMONS = ('vstack-node', 'vstack-meta')
OPTION_LINE = re.compile(r'^  (-[\w-]+)(?: (\S+))?(?:  .*)?$', re.MULTILINE)


@dataclass
class Operand:
    placeholder: str  # such as FILE|DIR or KEY=VALUE
    is_optional: bool
    is_repeated: bool


@dataclass
class Command:
    name: str  # such as "node add" or "vstack-node"
    operands: list
    options: dict  # option: the placeholder of its value, or None for a switch
    examples: list  # the options of each example

    def words(self):
        return [self.name] if self.name in DAEMONS else ['vstackfs', *self.name.split()]


@dataclass
class Call:
    """One command line."""
    command: Command
    options: list = field(default_factory=list)  # (option, value or None)
    operands: list = field(default_factory=list)

    @property
    def name(self):
        return self.command.name

    def has(self, option):
        return any(name == option for name, _ in self.options)

    def value(self, option):
        return next((value for name, value in reversed(self.options) if name == option), None)

    def without(self, option):
        return Call(self.command, [pair for pair in self.options if pair[0] != option], self.operands)

    def paths(self):
        return [word for word in self.words() if word.startswith('/')]

    def words(self):
        options = [word for pair in self.options for word in pair if word is not None]
        return self.command.words() + options + self.operands


def section(text, title):
    return text.partition(f'\n{title}:\n')[2].partition('\n\n')[0]


def parse_help(name, text):
    options = {}
    for option, placeholder in OPTION_LINE.findall(section(text, 'Options')):
        if option not in ('--help', '--version'):
            options.setdefault(option, placeholder or None)
    usage = text.partition('Usage: ')[2].partition('\n\n')[0].split()
    required = [word for word in usage if word in options]
    if '[OPTION]...' in usage:
        usage = usage[usage.index('[OPTION]...') + 1:]
    else:
        usage = usage[1 + len(name.split()):]
    operands = [Operand(re.sub(r'[][]|\.\.\.', '', word), word.startswith('['), '...' in word) for word in usage]
    examples = [list(dict.fromkeys(required + [word for word in line.split() if word in options]))
                for line in section(text, 'Examples').splitlines()]
    return Command(name, operands, options, examples or [required])


def read_catalog(programs):
    """Return {name: Command}."""
    def output(program, *arguments):
        return subprocess.run([f'{programs}/{program}', *arguments], capture_output=True, text=True, check=True).stdout

    def words_after(*words):
        return [word for word in output('vstackfs', '--complete', *words).split() if not word.startswith('-')]

    commands = {name: parse_help(name, output(name, '--help')) for name in DAEMONS}
    pending = words_after()
    for name in pending:
        text = output('vstackfs', 'help', *name.split())
        if section(text, 'Subcommands'):
            pending += [f'{name} {word}' for word in words_after(*name.split())]
        else:
            commands[name] = parse_help(name, text)
    return commands


def parse_call(commands, words):
    """Return the Call for the words after `vstackfs`, or None if they name no command."""
    names = [' '.join(words[:2]), *words[:1]]
    name = next((name for name in names if name in commands), None)
    if name:
        words = words[len(name.split()):]
    elif words and words[0].startswith(('-', '/')):
        name = 'mount'
    else:
        return None
    call, rest = Call(commands[name]), list(words)
    while rest:
        word = rest.pop(0)
        if word not in call.command.options:
            call.operands.append(word)
        elif call.command.options[word] is None:
            call.options.append((word, None))
        else:
            call.options.append((word, rest.pop(0) if rest else call.command.options[word]))
    return call
