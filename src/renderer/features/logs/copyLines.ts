// Builds the clipboard text for selected log rows. Each row becomes one line, with spaces between its
// cells. The list is virtualized, so rows in the middle of the selection are read from the log data
// instead of the DOM.

/** @param cells returns the full text of a row's cells, in display order */
export function getClipboardText(
  selection: Range,
  container: Element,
  count: number,
  cells: (index: number) => readonly string[],
): string {
  const first = rowAt(selection.startContainer)
  const last = rowAt(selection.endContainer)
  const from = first === null ? 0 : indexOf(first)
  const to = last === null || !container.contains(last) ? count - 1 : indexOf(last)
  const lines: string[] = []
  for (let index = from; index <= to; index++) {
    const row = index === from ? first : index === to ? last : null
    const parts = row === null ? cells(index) : selectedCells(selection, row, cells(index))
    const line = parts.filter((part) => part !== '').join(' ')
    // Skip a row if the selection touches it but includes none of its text.
    if (row === null || line !== '') lines.push(line)
  }
  return lines.join('\n')
}

/** The row that contains a DOM node. */
export const rowAt = (node: Node | null): HTMLElement | null =>
  (node instanceof Element ? node : (node?.parentElement ?? null))?.closest<HTMLElement>('[data-index]') ??
  null

export const indexOf = (row: HTMLElement): number => Number(row.dataset['index'])

function selectedCells(selection: Range, row: Element, fullTexts: readonly string[]): readonly string[] {
  return [...row.querySelectorAll('[data-cell]')].map((cell, index) => {
    const part = selectedText(selection, cell)
    // If the whole cell is selected, copy its full text, because the displayed text may be truncated.
    return part === cell.textContent ? (fullTexts[index] ?? part) : part
  })
}

function selectedText(selection: Range, cell: Element): string {
  if (!selection.intersectsNode(cell)) return ''
  const part = document.createRange()
  part.selectNodeContents(cell)
  if (selection.compareBoundaryPoints(Range.START_TO_START, part) > 0)
    part.setStart(selection.startContainer, selection.startOffset)
  if (selection.compareBoundaryPoints(Range.END_TO_END, part) < 0)
    part.setEnd(selection.endContainer, selection.endOffset)
  return part.toString()
}
