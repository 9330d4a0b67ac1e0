// Selects the cluster rows that show a problem line. The selection is frozen while the list is hovered or
// focused, so that rows do not shift.

/**
 * @param shown rows that currently have a second line, or null if the list is not frozen
 * @param wanted rows that have a problem to show
 * @param touched rows that the user acted on, which get their line immediately
 */
export function getStableDetailRows(
  shown: ReadonlySet<string> | null,
  wanted: ReadonlySet<string>,
  touched: ReadonlySet<string>,
): ReadonlySet<string> {
  if (shown === null) return wanted
  const next = new Set([...shown, ...[...wanted].filter((id) => touched.has(id))])
  return next.size === shown.size ? shown : next
}
