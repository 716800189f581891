"""A function with direct jumps must take the same path as the original."""

from random import Random

import pytest
import wasmtime

from app.runs.real_programs.virtual.guest.wasi.go_modules import adapt_go_module

JUMP = "i32.const {} local.set 0 br $dispatch"
OTHER_CODE = [  # The immediates have the bytes of control instructions.
    "i64.const 11 drop",
    "f64.const 0x1.b0b0b0b0b4002p0 i64.trunc_sat_f64_s drop",
    "f32.const 0x1.161616p0 drop",
    "i32.const 11 i32.load offset=11 drop",
    "i32.const 0 i32.const 0 i32.const 0 memory.copy",
    "block i32.const 1 local.set 0 br 0 end",
]


def go_module(sections, table, entry=""):
    """Return a module whose function has Go's form, and computes a hash of the first 50 `sections` that it visits."""
    visit = """end
        (local.set $path (i32.add (i32.mul (local.get $path) (i32.const 31)) (i32.add (local.get 0) (i32.const {}))))
        (br_if $exit (i32.eq (local.tee $visits (i32.add (local.get $visits) (i32.const 1))) (i32.const 50)))"""
    text = f"""(module (memory 1) (func (export "run") (param i32) (result i32) (local $path i32) (local $visits i32)
        block $exit loop $dispatch {"block " * len(sections)} {entry} local.get 0 br_table {" ".join(map(str, table))}
        {" ".join(f"{visit.format(index)} {code}" for index, code in enumerate(sections))}
        end end local.get $path))"""
    return bytes(wasmtime.wat2wasm(text))


def paths(code, targets):
    config = wasmtime.Config()
    config.parallel_compilation = False  # Other tests fork this process.
    store = wasmtime.Store(wasmtime.Engine(config))
    run = wasmtime.Instance(store, wasmtime.Module(store.engine, code), []).exports(store)["run"]
    return [run(store, target) for target in range(targets)]


@pytest.mark.integration
@pytest.mark.parametrize("size", [1, 2, 5, 20, 140])
def test_random_jumps_take_the_same_path(size):
    rng = Random(size)
    forms = ["", JUMP, f"local.get $path i32.const 2 i32.and if {JUMP} end", f"block loop {JUMP} end end"]
    sections = [f"{rng.choice(OTHER_CODE)} {rng.choice(forms).format(rng.randint(-1, 2 * size))}" for _ in range(size)]
    code = go_module(sections, [rng.randrange(size) for _ in range(2 * size)])
    assert adapt_go_module(code) != code
    assert paths(adapt_go_module(code), 2 * size) == paths(code, 2 * size)


@pytest.mark.parametrize(
    ("before", "label"), [*((code, "1") for code in OTHER_CODE), ("v128.const i64x2 11 11 drop", "$dispatch")]
)
def test_a_forward_jump_is_direct_unless_it_follows_an_unknown_instruction(before, label):
    original = go_module([f"{before} {JUMP.format(2)}", "", ""], range(3))
    sections = [f"{before} i32.const 2 local.set 0 br {label}", "", ""]
    assert adapt_go_module(original) == go_module(sections, range(3), entry="local.get 0 i32.eqz br_if 0")


@pytest.mark.parametrize("text", ["(module)", "(module (func))", "(module (func (local funcref) block end))"])
def test_other_code_is_unchanged(text):
    code = bytes(wasmtime.wat2wasm(text))
    assert adapt_go_module(code) == code
