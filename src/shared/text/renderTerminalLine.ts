// Renders a line of output as a terminal would: progress bars show their final state, and colors are extracted.
/* oxlint-disable no-control-regex -- these patterns match control characters on purpose */

export interface TerminalLine {
  readonly text: string
  /** A flat list with three numbers per colored range: start offset, end offset, and ANSI color (0 to 15). */
  readonly colors: readonly number[]
}

const noColors: readonly number[] = []
/** Control sequences (ECMA-48), titles and links (OSC), carriage returns, backspaces, and plain text. */
const tokenPattern =
  /\u001B\[([0-?]*)[ -/]*([@-~])|\u001B\][^\u0007\u001B]*(?:\u0007|\u001B\\)|\u001B[@-_]|\r|\u0008|[^\u001B\r\u0008]+/g

export function renderTerminalLine(raw: string): TerminalLine {
  if (!/[\u001B\r\u0008]/.test(raw)) return { text: raw, colors: noColors }
  let text = ''
  /** The color of each character as a hex digit, or a space for none. */
  let charColors = ''
  let color = ' '
  let cursor = 0
  for (const [token, parameters = '', final] of raw.matchAll(tokenPattern)) {
    if (token === '\r') cursor = 0
    else if (token === '\b') cursor = Math.max(0, cursor - 1)
    else if (final === 'm') color = applySgr(color, parameters)
    else if (final === 'G') cursor = Math.min(text.length, Math.max(0, Number(parameters || 1) - 1))
    else if (final === 'K') {
      const remainingLength = parameters === '2' ? 0 : cursor
      text = text.slice(0, remainingLength)
      charColors = charColors.slice(0, remainingLength)
      cursor = remainingLength
    } else if (!token.startsWith('\u001B')) {
      const end = cursor + token.length
      text = text.slice(0, cursor) + token + text.slice(end)
      charColors = charColors.slice(0, cursor) + color.repeat(token.length) + charColors.slice(end)
      cursor = end
    }
  }
  const colors = [...charColors.matchAll(/([0-9a-f])\1*/g)].flatMap(({ 0: run, 1: digit = '0', index }) => [
    index,
    index + run.length,
    Number.parseInt(digit, 16),
  ])
  return { text, colors }
}

/** Applies an ANSI color sequence (SGR). Only the 16 basic colors are supported. Others reset the color. */
function applySgr(before: string, parameters: string): string {
  const codes = parameters.split(/[;:]/).map(Number)
  let color = before
  for (let index = 0; index < codes.length; index++) {
    const code = codes[index] ?? 0
    if (code === 0 || code === 39) color = ' '
    else if (code >= 30 && code <= 37) color = String(code - 30)
    else if (code >= 90 && code <= 97) color = (code - 82).toString(16)
    else if (code === 38 || code === 48) {
      const isIndexed = codes[index + 1] === 5
      const paletteIndex = codes[index + 2] ?? 16
      if (code === 38) color = isIndexed && paletteIndex < 16 ? paletteIndex.toString(16) : ' '
      index += isIndexed ? 2 : 4
    }
  }
  return color
}
