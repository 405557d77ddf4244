//! The entry point, which runs the command and returns its exit code.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    baoctl::commands::defect::tell_panics_as_errors();
    let arguments: Vec<_> = std::env::args_os().collect();
    let code = baoctl::commands::main(&arguments);
    std::process::ExitCode::from(code.number())
}
