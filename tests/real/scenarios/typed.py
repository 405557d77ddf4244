"""Runs the commands that a halt advises, as a user would."""

import shlex

from .base import Baoctl, check


def advised(run, wanted):
    """The first command of the halt's next steps that has the words of `wanted`, in that order."""
    steps = run.result["halt"]["nextSteps"]
    commands = [[step["command"]["program"], *step["command"]["args"]] for step in steps if "command" in step]

    def has_the_words(command):
        rest = iter(command)
        return all(word in rest for word in wanted.split())

    found = next(filter(has_the_words, commands), None)
    check(found, f"no advised command matches {wanted!r}: {run.result['halt']['next']}")
    return found


def type_in(ctx, run, wanted, to=None, environment=None, **instead):
    """Run the advised command that matches `wanted`; returns the running process if it is baoctl.

    The command must mention `to`. `instead` replaces a placeholder, such as IMAGE. The
    confirmation prompt is answered with --yes.
    """
    words = [instead.get(word, word) for word in advised(run, wanted)]
    check(to is None or any(to in word for word in words), f"{words} does not name {to}")
    ctx.say(f"  typing: {shlex.join(words)}")
    program, *words = words
    if program == "kubectl":
        ctx.stack.kubectl(*words)
        return None
    return Baoctl(ctx, *words, "--yes", environment=environment)
