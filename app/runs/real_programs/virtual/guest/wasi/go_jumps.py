"""Replaces the indirect jumps in a function from Go's compiler with direct branches, which have the same effect.

WebAssembly has no `goto`, so Go starts a function with a jump table inside nested blocks, one per target. Each call
passes through the table. So does each jump: it sets local 0 to its target, and restarts a loop around the blocks.
The processor predicts these branches badly, especially in a process that runs only briefly.
"""

from __future__ import annotations

import re

from app.runs.real_programs.virtual.guest.wasi.leb128 import encode_number, read_number

_NUMBER = rb"(?:[\x80-\xff]*[\x00-\x7f])"
_PROLOGUE = re.compile(
    rb"""
    (?:\x23\x00 \x21\x01)?          # global.get 0, local.set 1
    (?:\x02\x40)?? (?P<loop>\x03\x40)? (?P<blocks>(?:\x02\x40)+)
    \x20\x00 \x0e                   # local.get 0, br_table
    """,
    re.VERBOSE,
)
_NEXT_CONTROL = re.compile(
    rb"""
    (?: [\x00\x01\x05\x0f\x1a\x1b\x45-\xc4]             # instructions without an immediate
      | [\x0c\x0d\x10\x20-\x24\x3f-\x42] NUMBER         # branches, calls, variables, memory size, integers
      | [\x28-\x3e] [\x00-\x03] NUMBER                  # loads and stores
      | \x11 NUMBER NUMBER                              # call_indirect
      | \x43 .{4} | \x44 .{8}                           # floating-point constants
      | \xfc (?:[\x00-\x07] | \x0a\x00\x00 | \x0b\x00)  # conversions, memory.copy, memory.fill
    )*?
    (?: (?P<begin>[\x02-\x04] [\x40\x7c-\x7f])          # block, loop, if
      | (?P<end>\x0b)
      | \x41 (?P<target>[\x80-\xff]{0,3}[\x00-\x3f]) \x21\x00 \x0c (?P<label>NUMBER)  # i32.const, local.set 0, br
    )
    """.replace(b"NUMBER", _NUMBER),
    re.VERBOSE | re.DOTALL,
)
_BRANCH_IF_TARGET_IS_ZERO = bytes.fromhex("2000 45 0d")  # local.get 0, i32.eqz, br_if
_NUMERIC_TYPES = range(0x7C, 0x80)


def with_direct_jumps(body: bytes) -> bytes:
    """Return the valid function `body`, in which calls and forward jumps bypass the jump table.

    A function of another form stays as it is, and so does everything after an instruction that Go does not use.
    """
    prologue = _match_prologue(body)
    if prologue is None:
        return body
    size, position = read_number(body, prologue.end())
    table = []
    for _ in range(size + 1):  # The last entry is the default.
        label, position = read_number(body, position)
        table.append(label)
    rest = body[position:]
    if prologue["loop"]:
        rest = _redirect_jumps(rest, table, blocks=len(prologue["blocks"]) // 2)
    start = prologue.end("blocks")
    return body[:start] + _BRANCH_IF_TARGET_IS_ZERO + encode_number(table[0]) + body[start:position] + rest


def _match_prologue(body: bytes) -> re.Match[bytes] | None:
    local_groups, position = read_number(body, 0)
    for _ in range(local_groups):
        _, position = read_number(body, position)
        if body[position] not in _NUMERIC_TYPES:
            return None
        position += 1
    return _PROLOGUE.match(body, position)


def _redirect_jumps(code: bytes, table: list[int], blocks: int) -> bytes:
    """Rewrite the forward jumps in the `code` after the jump `table`, which is `blocks` levels inside the loop."""
    parts: list[bytes] = []
    position = copied = 0
    depth = open_blocks = blocks  # `depth` is also the label of the loop.
    while open_blocks and (control := _NEXT_CONTROL.match(code, position)):
        position = control.end()
        if control["begin"]:
            depth += 1
        elif control["end"]:
            depth -= 1
            open_blocks = min(open_blocks, depth)
        elif read_number(control["label"], 0)[0] == depth:
            target, _ = read_number(control["target"], 0)
            target_depth = blocks - table[min(target, len(table) - 1)]
            if 0 < target_depth <= open_blocks:
                parts += code[copied : control.start("label")], encode_number(depth - target_depth)
                copied = position
    return b"".join(parts) + code[copied:]
