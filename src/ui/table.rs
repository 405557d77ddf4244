//! Cells in columns, as many as there is room for.

use std::io::{self, Write};

use textwrap::core::display_width;

use super::style::{Detail, Look, Tone};

/// Writes the rows, the first of them as the head. Columns in `spare` go where they do
/// not fit, the first of them first; those without a word below the head always do.
///
/// # Errors
/// When the output cannot be written to.
pub fn write<const N: usize>(
    out: &mut dyn Write,
    look: Look,
    rows: &[[String; N]],
    spare: &[usize],
) -> io::Result<()> {
    let mut widths = [0; N];
    for row in rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = (*width).max(display_width(cell));
        }
    }
    for (column, width) in widths.iter_mut().enumerate() {
        if rows.iter().skip(1).all(|row| row[column].is_empty()) {
            *width = 0;
        }
    }
    for column in spare.iter().filter(|_| look.detail != Detail::Wide) {
        let shown = widths.iter().filter(|width| **width > 0);
        let needed: usize = shown.map(|width| width + 2).sum();
        if look.columns.now().is_some_and(|columns| needed > columns) {
            widths[*column] = 0;
        }
    }
    for (index, row) in rows.iter().enumerate() {
        let mut line = String::new();
        for (cell, width) in row.iter().zip(widths).filter(|(_, width)| *width > 0) {
            let gap = " ".repeat(width - display_width(cell));
            for piece in ["  ", cell, &gap] {
                line.push_str(piece);
            }
        }
        let tone = if index == 0 {
            Tone::Faint
        } else {
            Tone::Normal
        };
        writeln!(out, "{}", look.paint(tone, line.trim_end()))?;
    }
    Ok(())
}

/// What stands for a value that is not known.
#[must_use]
pub fn or_dash(value: Option<String>) -> String {
    value.unwrap_or_else(|| "-".to_owned())
}
