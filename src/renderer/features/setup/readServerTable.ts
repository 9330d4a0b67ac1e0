// Reads a server list that was pasted from a spreadsheet or a CSV file.
import { parseTarget } from '#shared/text/sshAddress.ts'
import type { InputProblem } from './inventory/inventory.ts'
import type { ParsedHosts } from './parseHosts.ts'
import type { ParsedHost } from './inventory/toSshLogin.ts'

interface Row {
  readonly line: number
  readonly text: string
  readonly cells: readonly string[]
}

/** The titles of the column with the servers, best first. */
const ADDRESS_TITLES = [
  /^([a-z]+[ _])?(ip(v[46])?([ _-]?ad[a-z]+)?|address)( \(.*\))?$/i,
  /^(fqdn|host[ _]?name)$/i,
  /^host$/i,
  /^(server|node|machine|name|server[ _]name)$/i,
]
const USER_TITLE = /^(ssh[ _])?(user([ _]?name)?|login)$/i
const PORT_TITLE = /^(ssh[ _])?port$/i

/** Also true for a mistyped address, which then gets its own error. */
export const isIpLike = (cell: string): boolean =>
  /^(\S+@)?(\d+(\.\d+){3}\S*|\[?[\da-f:]*::[\da-f:]*(\]\S*)?|([\da-f]+:){7}[\da-f]+)$/i.test(cell)
const isDomainName = (cell: string): boolean => /^[\w-]+(\.[\w-]+)*\.[a-z]+$/i.test(cell)

/** Returns null if the text has neither a header nor a column of addresses. */
export function readServerTable(text: string): ParsedHosts | null {
  if (/^\s*([-*•$]\s+)?ssh\s(?!user|port)/m.test(text)) return null
  const rows = splitRows(text)
  const headerIndex = rows.findIndex((row, index) => isHeader(row, rows[index + 1]))
  const header = rows[headerIndex]
  // Only a title, which has a single cell, may precede the header.
  const isTitle = ({ cells }: Row): boolean => cells.filter(Boolean).length === 1 && !cells.some(isIpLike)
  if (header === undefined || !rows.slice(0, headerIndex).every(isTitle)) return readUntitledColumns(rows)
  const findColumns = (title: RegExp): number[] =>
    header.cells.flatMap((cell, index) => (title.test(cell) ? [index] : []))
  const [column = 0, ...others] = ADDRESS_TITLES.map(findColumns).find((each) => each.length > 0) ?? []
  const nameColumns = (columns: readonly (number | undefined)[]): string =>
    columns.flatMap((each) => header.cells[each ?? -1] ?? []).join(', ')
  if (others.length > 0) {
    const reason = `Several columns may hold the address: ${nameColumns([column, ...others])}. Paste only the one for SSH.`
    return { hosts: [], errors: [{ line: header.line, text: header.text, reason }], notes: [] }
  }
  const [[user], [port]] = [findColumns(USER_TITLE), findColumns(PORT_TITLE)]
  const reason = `Read as a table header. Columns in use: ${nameColumns([column, user, port])}.`
  return {
    ...readColumns(rows.slice(headerIndex + 1), column, user, port),
    notes: [{ line: header.line, text: header.text, reason }],
  }
}

function isHeader({ cells }: Row, next: Row | undefined): boolean {
  if (cells.some((cell) => isIpLike(cell) || isDomainName(cell))) return false
  // In a plain list, `server` or `node` is a host name.
  const isTable = cells.length > 1 && (next?.cells.length ?? 0) > 1
  return cells.some((cell) =>
    ADDRESS_TITLES.slice(0, isTable || (next !== undefined && /[A-Z]/.test(cell)) ? undefined : 2).some(
      (title) => title.test(cell),
    ),
  )
}

/** Accepts rows that have one address each, always in the same column. */
function readUntitledColumns(rows: readonly Row[]): ParsedHosts | null {
  const isAddress = rows.some(({ cells }) => cells.some(isIpLike)) ? isIpLike : isDomainName
  const withAddress = rows.filter(({ cells }) => cells.some(isAddress))
  const [first] = withAddress
  if (first === undefined || withAddress.every(({ cells }) => cells.filter(Boolean).length === 1)) return null
  // A single line with commas may also be a list of servers.
  if (withAddress.length === 1 && !first.text.includes('\t')) return null
  const column = first.cells.findIndex(isAddress)
  if (!withAddress.every(({ cells }) => cells.every((cell, index) => isAddress(cell) === (index === column))))
    return null
  const [top = first] = rows
  const hasHeader = top !== first && top.cells.length > 1 && !/\d/.test(top.cells[column] ?? '1')
  const reason = `Read as a table${hasHeader ? ' header' : ''}. Only column ${column + 1} is used.`
  return {
    ...readColumns(rows.slice(hasHeader ? 1 : 0), column),
    notes: [{ line: top.line, text: top.text, reason }],
  }
}

function readColumns(rows: readonly Row[], column: number, userColumn = -1, portColumn = -1) {
  const hosts: ParsedHost[] = []
  const errors: InputProblem[] = []
  for (const { line, text, cells } of rows) {
    const [address = '', user = '', port = ''] = [cells[column], cells[userColumn], cells[portColumn]]
    const host = /^[\da-f]*:[\da-f]*:[\da-f:]*$/i.test(address) ? `[${address}]` : address
    const target =
      address === ''
        ? `This row has no address in column ${column + 1}.`
        : parseTarget(`${user && `${user}@`}${host}${port && `:${port}`}`)
    if (typeof target === 'string') errors.push({ line, text, reason: target })
    else hosts.push({ ...target, keyPath: null, jump: [] })
  }
  return { hosts, errors }
}

/** Skips empty rows and comments. A quoted cell can contain delimiters and line breaks. */
function splitRows(input: string): Row[] {
  const lines = input.split('\n').filter((line) => !/^\s*(#|\/\/|; )/.test(line))
  const countLines = (each: string): number => lines.filter((line) => line.trim().includes(each)).length
  const [delimiter] = ['\t', ';', ','].toSorted((a, b) => countLines(b) - countLines(a))
  const cellPattern = new RegExp(`(?: *"((?:[^"]|"")*)" *|([^${delimiter}\\n]*))(${delimiter}|\\n)`, 'g')
  const rows: Row[] = []
  let [line, raw, cells] = [1, '', new Array<string>()]
  for (const [all, quoted, plain = '', end] of `${input}\n`.matchAll(cellPattern)) {
    raw += all
    cells.push((quoted ?? plain.replace(/ # .*/, '')).trim())
    if (end !== '\n') continue
    const isComment = cells[0] !== '#' && /^\s*(#|\/\/|; )/.test(raw)
    if (!isComment && cells.some(Boolean)) rows.push({ line, text: raw.trim(), cells })
    ;[line, raw, cells] = [line + raw.split('\n').length - 1, '', []]
  }
  return rows
}
