import type { BuildLine } from '#shared/model/apps/app.ts'

const MAX_LINES = 500
const MAX_LINE_CHARS = 500

/** Collects the end of a deploy's log, with the output of its builds and failed tasks. */
export function createDeployLog() {
  const startedAtMs = Date.now()
  let lines: BuildLine[] = []
  return {
    add(texts: readonly string[]): void {
      const at = (Date.now() - startedAtMs) / 1000
      lines = [...lines, ...texts.map((text) => ({ at, text: text.slice(0, MAX_LINE_CHARS) }))].slice(
        -MAX_LINES,
      )
    },
    read: (): readonly BuildLine[] => lines,
  }
}
