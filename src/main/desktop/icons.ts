// Draws the tray icon and taskbar badge at runtime, because they depend on state and Electron cannot load SVG.
import { nativeImage, type NativeImage } from 'electron'
import type { Health } from './trayHealth.ts'

type Color = readonly [red: number, green: number, blue: number]
/** Returns true if the shape covers this point of the 16 × 16 grid. */
type Shape = (x: number, y: number) => boolean

const WHITE: Color = [255, 255, 255]
const RED: Color = [217, 45, 32]
const SAMPLES_PER_AXIS = 3

const hexagon: Shape = (x, y) => {
  const [dx, dy] = [Math.abs(x - 8), Math.abs(y - 8)]
  return dx <= 6.9 && dy + dx * Math.tan(Math.PI / 6) <= 8
}
const circle: Shape = (x, y) => Math.hypot(x - 8, y - 8) <= 8

const strokes =
  (...lines: ReadonlyArray<readonly [x1: number, y1: number, x2: number, y2: number]>): Shape =>
  (x, y) =>
    lines.some(([x1, y1, x2, y2]) => {
      const [dx, dy] = [x2 - x1, y2 - y1]
      const along = Math.max(0, Math.min(1, ((x - x1) * dx + (y - y1) * dy) / (dx * dx + dy * dy)))
      return Math.hypot(x - x1 - along * dx, y - y1 - along * dy) <= 1
    })

/** Each state has its own symbol, so that users do not need to rely on color to tell the states apart. */
const HEALTH_STYLES: Readonly<Record<Health, { readonly color: Color; readonly glyph: Shape }>> = {
  healthy: { color: [14, 140, 134], glyph: strokes([5, 8.2, 7.2, 10.4], [7.2, 10.4, 11, 5.8]) },
  degraded: { color: [217, 130, 0], glyph: strokes([8, 4.4, 8, 8.4], [8, 11.4, 8, 11.6]) },
  critical: { color: RED, glyph: strokes([5.5, 5.5, 10.5, 10.5], [10.5, 5.5, 5.5, 10.5]) },
  unknown: { color: [112, 128, 136], glyph: strokes([5.2, 8, 10.8, 8]) },
}

export function healthIcon(health: Health): NativeImage {
  const { color, glyph } = HEALTH_STYLES[health]
  return draw(hexagon, color, glyph)
}

/** Bitmaps of the digits 1 to 9 and a plus sign. Each has five rows of three pixels, one octal digit per row. */
const BADGE_GLYPHS = [
  '26227',
  '71747',
  '71717',
  '55711',
  '74717',
  '74757',
  '71111',
  '75757',
  '75717',
  '02720',
]

export function countBadge(count: number): NativeImage {
  const rows = BADGE_GLYPHS[Math.min(count, BADGE_GLYPHS.length) - 1] ?? ''
  return draw(circle, RED, (x, y) => {
    const [column, row] = [Math.floor((x - 5) / 2), Math.floor((y - 3) / 2)]
    return column >= 0 && column < 3 && (Number(rows[row] ?? 0) & (4 >> column)) !== 0
  })
}

function draw(background: Shape, color: Color, glyph: Shape): NativeImage {
  const image = nativeImage.createEmpty()
  for (const scaleFactor of [1, 2]) {
    const size = 16 * scaleFactor
    const samples = size * SAMPLES_PER_AXIS
    // Premultiplied BGRA, the format of Chromium's bitmaps
    const pixels = new Float32Array(size * size * 4)
    for (let row = 0; row < samples; row += 1) {
      for (let column = 0; column < samples; column += 1) {
        const [x, y] = [((column + 0.5) * 16) / samples, ((row + 0.5) * 16) / samples]
        if (!background(x, y)) continue
        const [red, green, blue] = glyph(x, y) ? WHITE : color
        const offset = 4 * (Math.floor(row / SAMPLES_PER_AXIS) * size + Math.floor(column / SAMPLES_PER_AXIS))
        for (const [channel, value] of [blue, green, red, 255].entries()) {
          pixels[offset + channel] = (pixels[offset + channel] ?? 0) + value / SAMPLES_PER_AXIS ** 2
        }
      }
    }
    const bitmap = Buffer.from(new Uint8ClampedArray(pixels).buffer)
    const buffer = nativeImage.createFromBitmap(bitmap, { width: size, height: size }).toPNG()
    image.addRepresentation({ scaleFactor, buffer })
  }
  return image
}
