// SVG has no text-overflow, so text is measured and truncated here.
let canvasContext: CanvasRenderingContext2D | null | undefined
const widths = new Map<string, number>()

/** Measures the width of the text in pixels, using the app's font. */
function widthOf(text: string, size: number, weight: number): number {
  const key = `${weight} ${size} ${text}`
  const cached = widths.get(key)
  if (cached !== undefined) return cached
  canvasContext ??= document.createElement('canvas').getContext('2d')
  if (canvasContext === null) return text.length * size * 0.56
  canvasContext.font = `${weight} ${size}px "Inter Variable", sans-serif`
  const width = canvasContext.measureText(text).width
  if (widths.size > 5_000) widths.clear()
  widths.set(key, width)
  return width
}

/**
 * Truncates the text with an ellipsis if it does not fit.
 * @param cut where to put the ellipsis. Use `middle` for hostnames, which often differ only at the end.
 */
export function fitText(
  text: string,
  maxWidth: number,
  size = 13,
  weight = 500,
  cut: 'end' | 'middle' = 'end',
): string {
  if (widthOf(text, size, weight) <= maxWidth) return text
  const truncate = (length: number): string => {
    const tail = cut === 'middle' ? Math.ceil(length * 0.6) : 0
    return `${text.slice(0, length - tail)}…${tail === 0 ? '' : text.slice(-tail)}`
  }
  let [low, high] = [0, text.length - 1]
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (widthOf(truncate(middle), size, weight) <= maxWidth) low = middle
    else high = middle - 1
  }
  return low <= 0 ? '' : truncate(low)
}
