"""Finds what a message tells its reader to do: commands to run, and paths that may be deleted."""
import re

COMMAND = re.compile(r'(?<![\w/.-])vstackfs ((?:(?![,.:] )[^`;()\n])+)')
# The first word after the command's name that is none of these belongs to the sentence.
ARGUMENT = re.compile(r'-.*|.*[/=@].*|[A-Z]{2,}|n\d+|\d\w*|(rs|replicate):.*')
DELETABLE_PATH = re.compile(r'(/[^\s;,]+)(?: and its files)? (?:may|can) (?:now |then )?be deleted')
REMOVE_COMMAND = re.compile(r'\brm (?:-\w+ )*(/[^\s;,`]+)')
REMOVED_NODE = re.compile(r'(\S+) was removed; its directory may be deleted')


def advised_commands(message, names):
    """Return the words after `vstackfs` of each command. `names` are those of the catalog."""
    commands = []
    for text in COMMAND.findall(message):
        words = [word.strip("'") for word in text.rstrip('.,:" ').split()]
        length = next((length for length in (2, 1) if ' '.join(words[:length]) in names), 0)
        while length < len(words) and ARGUMENT.fullmatch(words[length]):
            length += 1
        if length > 0 and words[:length] not in commands:
            commands.append(words[:length])
    return commands


def deletable_paths(message, node_directories):
    """`node_directories` maps the ids of the nodes to their directories, as they were before the command."""
    paths = DELETABLE_PATH.findall(message) + REMOVE_COMMAND.findall(message)
    return paths + [node_directories[node] for node in REMOVED_NODE.findall(message) if node in node_directories]
