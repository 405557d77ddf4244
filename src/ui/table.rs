//! Prints aligned tables that adapt to the terminal's width.

use std::io::{self, Write};

use textwrap::core::display_width;

use super::style::{Detail, Look, Tone};

/// Writes a table whose first row is the header. If it is too wide, drops the columns in `spare`,
/// in that order. A column whose cells are all empty is always dropped.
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
    if look.detail != Detail::Wide {
        for column in spare {
            let shown = widths.iter().filter(|width| **width > 0);
            let needed: usize = shown.map(|width| width + 2).sum();
            if look.columns.now().is_some_and(|columns| needed > columns) {
                widths[*column] = 0;
            }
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

/// Like [`write()`], but if the rows are still too wide without the `spare` columns, removes column
/// `group` and prints its values as headings above their rows. This is meant for context names,
/// which can be longer than the rest of the row.
pub(super) fn write_grouped<const N: usize>(
    out: &mut dyn Write,
    look: Look,
    rows: &[[String; N]],
    spare: &[usize],
    group: usize,
) -> io::Result<()> {
    let rendered = |rows: &[[String; N]]| {
        let mut text = Vec::new();
        write(&mut text, look, rows, spare).map(|()| String::from_utf8_lossy(&text).into_owned())
    };
    let whole = rendered(rows)?;
    let columns = look.columns.now().unwrap_or(usize::MAX);
    let has_groups = rows.iter().skip(1).any(|row| row[group].len() > 1);
    if !has_groups
        || look.detail == Detail::Wide
        || whole.lines().all(|it| display_width(it) <= columns)
    {
        return out.write_all(whole.as_bytes());
    }
    let mut narrow = rows.to_vec();
    for row in &mut narrow {
        row[group].clear();
    }
    let mut previous = &rows[0][group];
    for (row, line) in rows.iter().zip(rendered(&narrow)?.lines()) {
        if row[group] != *previous {
            previous = &row[group];
            writeln!(out, "{}", look.paint(Tone::Strong, &format!("{previous}:")))?;
        }
        writeln!(out, "{line}")?;
    }
    Ok(())
}

/// Returns the value, or a dash if it is unknown.
#[must_use]
pub fn or_dash(value: Option<String>) -> String {
    value.unwrap_or_else(|| "-".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ui::columns::Columns;

    #[test]
    fn a_long_context_becomes_a_heading_only_if_its_rows_do_not_fit() {
        let context = "arn:aws:eks:eu-west-1:123456789012:cluster/production";
        let rows = [["CONTEXT", "CLUSTER"], [context, "a"], [context, "b"]]
            .map(|row| row.map(str::to_owned));
        let shown = |columns| {
            let mut out = Vec::new();
            let columns = Columns::Exactly(columns);
            write_grouped(
                &mut out,
                Look {
                    columns,
                    ..Look::default()
                },
                &rows,
                &[],
                0,
            )
            .expect("written");
            String::from_utf8(out).expect("UTF-8")
        };
        assert_eq!(shown(60), format!("  CLUSTER\n{context}:\n  a\n  b\n"));
        assert_eq!(shown(80).lines().count(), 3);
    }
}
