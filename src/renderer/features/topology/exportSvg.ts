// Exports the map as a standalone SVG, with the styles of the current color scheme inlined.
import { saveFile } from '#ui/download/saveFile.ts'

const inlinedProperties = [
  'fill',
  'fill-opacity',
  'stroke',
  'stroke-width',
  'stroke-dasharray',
  'opacity',
  'font-size',
  'font-weight',
  'text-anchor',
] as const

export function serializeSvg(map: SVGSVGElement): string {
  const copy = map.cloneNode(true)
  if (!(copy instanceof SVGSVGElement)) return ''
  const originals = [map, ...map.querySelectorAll('*')]
  const clonedElements = [copy, ...copy.querySelectorAll('*')]
  for (const [index, each] of clonedElements.entries()) {
    const from = originals[index]
    if (from === undefined) continue
    const style = getComputedStyle(from)
    for (const name of inlinedProperties) {
      const value = style.getPropertyValue(name)
      if (value !== '') each.setAttribute(name, value)
    }
    for (const name of ['class', 'tabindex', 'role', 'style', 'aria-selected', 'aria-label', 'aria-hidden']) {
      each.removeAttribute(name)
    }
  }
  copy.setAttribute('xmlns', 'http://www.w3.org/2000/svg')
  copy.setAttribute('font-family', 'Inter Variable, Inter, system-ui, sans-serif')
  const background = document.createElementNS('http://www.w3.org/2000/svg', 'rect')
  background.setAttribute('width', '100%')
  background.setAttribute('height', '100%')
  background.setAttribute('fill', getComputedStyle(document.body).backgroundColor)
  copy.prepend(background)
  return new XMLSerializer().serializeToString(copy)
}

export const saveSvg = (map: SVGSVGElement, name: string): void =>
  saveFile(new Blob([serializeSvg(map)], { type: 'image/svg+xml' }), `${name}.svg`)
