// When the user copies text that spans several cells, formats it as tab-separated values for spreadsheets.
// Browsers do this for normal tables, but not for a table that uses CSS grid.
import type { ClipboardEvent } from 'react'
import classes from './DataTable.module.css'

export function copyRows(event: ClipboardEvent): void {
  const selection = getSelection()
  if (selection === null || selection.rangeCount === 0) return
  const selectedContent = selection.getRangeAt(0).cloneContents()
  const rows = selectedContent.querySelectorAll('tr')
  const lines = [...(rows.length === 0 ? [selectedContent] : rows)].map((row) =>
    [...row.querySelectorAll(`:is(td, th):not(.${classes.tick})`)].map((cell) => cell.textContent.trim()),
  )
  if (lines.every((cells) => cells.length < 2)) return
  event.preventDefault()
  event.clipboardData.setData('text/plain', lines.map((cells) => cells.join('\t')).join('\n'))
}
