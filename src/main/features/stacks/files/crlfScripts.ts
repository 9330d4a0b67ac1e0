// Git for Windows checks out CRLF by default. Linux then takes the CR for a part of the interpreter's name.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { formatList } from '#core/actions/previewText.ts'

const MAX_SHEBANG_BYTES = 256

/** Leaves out scripts such as `manage.py`, which are usually passed to an interpreter that accepts CRLF. */
export const isCrlfScript = (path: string, start: Uint8Array): boolean =>
  /^#! *\/[^\n]*\r\n/.test(Buffer.from(start.subarray(0, MAX_SHEBANG_BYTES)).toString('latin1')) &&
  !/(?:^|\/)node_modules\//.test(path) &&
  (/entrypoint/i.test(path) || !/\.(?:py|[cm]?[jt]s|rb|php|ps1)$/.test(path))

export function describeCrlfScripts(paths: readonly string[]): PlanFinding[] {
  const names = [...new Set(paths)]
  if (names.length === 0) return []
  return [
    {
      severity: 'warning',
      code: 'plan.lineEndings',
      message: `${formatList(names, 5)} ${names.length === 1 ? 'has' : 'have'} Windows line endings (CRLF), which break a script on Linux.`,
      hint: 'Save scripts with LF. To keep Git from converting them, add “* text=auto eol=lf” to .gitattributes.',
      item: null,
      place: null,
    },
  ]
}
