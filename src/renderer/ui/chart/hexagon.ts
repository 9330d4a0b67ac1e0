// Geometry for a honeycomb grid. Each hexagon has a corner at the top, and every other row is shifted by half
// a hexagon.

/** Returns the SVG path of a hexagon that is centered at (x, y). */
export function hexagonPath(x: number, y: number, radius: number): string {
  const corners = Array.from({ length: 6 }, (_, index) => {
    const angle = (Math.PI / 3) * index - Math.PI / 2
    return `${round(x + radius * Math.cos(angle))} ${round(y + radius * Math.sin(angle))}`
  })
  return `M${corners.join('L')}Z`
}

export interface HoneycombLayout {
  readonly width: number
  readonly height: number
  readonly centers: readonly { readonly x: number; readonly y: number }[]
}

/**
 * Arranges hexagons in as few rows as possible, within a width of `available` pixels. The rows have similar
 * lengths. For example, 13 hexagons form rows of 7 and 6.
 */
export function layoutHoneycomb(count: number, radius: number, available: number): HoneycombLayout {
  const gap = Math.max(1, radius * 0.14)
  const stepX = Math.sqrt(3) * radius + gap
  const stepY = 1.5 * radius + gap * 0.87
  const maxPerRow = Math.max(1, Math.floor((available - stepX / 2) / stepX))
  const rows = Math.max(1, Math.ceil(count / maxPerRow))
  const perRow = Math.ceil(count / rows)
  const centers = Array.from({ length: count }, (_, index) => {
    const row = Math.floor(index / perRow)
    const shift = row % 2 === 1 ? stepX / 2 : 0
    return { x: round(stepX / 2 + (index % perRow) * stepX + shift), y: round(radius + 1 + row * stepY) }
  })
  return {
    width: round(perRow * stepX + (rows > 1 ? stepX / 2 : 0)),
    height: round(2 * radius + 2 + (rows - 1) * stepY),
    centers,
  }
}

const round = (value: number): number => Math.round(value * 100) / 100
