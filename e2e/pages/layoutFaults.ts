// Measures the layout. Each function runs in the page, and returns one line for each fault.

/** Finds text that a container cuts off, and visible text that overlaps other text. */
export function measureText(): { cutOff: string[]; overlapping: string[] } {
  const cutOff = new Set<string>()
  const visible: {
    node: Node
    layer: Element | null
    text: string
    left: number
    right: number
    top: number
    bottom: number
  }[] = []
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  const range = document.createRange()
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const text = node.textContent?.trim() ?? ''
    const parent = node.parentElement
    if (text === '' || parent === null || parent.closest('svg, .cm-editor, [role=log]') !== null) continue
    if (!parent.checkVisibility({ opacityProperty: true, visibilityProperty: true })) continue
    range.selectNode(node)
    for (let { left, right, top, bottom } of range.getClientRects()) {
      // Scrolling reveals the rest of the text, so measure it only within its scrolling or sticky container.
      let layer: Element | null = parent
      for (; layer !== null; layer = layer.parentElement) {
        const { overflowX, display, position } = getComputedStyle(layer)
        if (overflowX === 'auto' || overflowX === 'scroll' || position === 'sticky') break
        if (overflowX === 'visible' || display === 'inline') continue
        const box = layer.getBoundingClientRect()
        // Text for screen readers is in a box of one pixel.
        if (box.width !== 1 && right - left > 1 && right > box.right + 0.1) cutOff.add(text)
        left = Math.max(left, box.left)
        right = Math.min(right, box.right)
        top = Math.max(top, box.top)
        bottom = Math.min(bottom, box.bottom)
      }
      visible.push({ node, layer, text, left, right, top, bottom })
    }
  }
  const overlapping = visible.flatMap((a, index) =>
    visible
      .slice(index + 1)
      .filter((b) => b.node !== a.node && b.layer === a.layer)
      .filter((b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 2)
      .filter((b) => Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 6)
      .map((b) => `${a.text} overlaps ${b.text}`),
  )
  return { cutOff: [...cutOff], overlapping }
}

export function findCoveredControls(): string[] {
  const controls = 'a[href], button, input, select, textarea, summary, [role=button], [role=tab]'
  const nameOf = (element: Element): string =>
    (element.getAttribute('aria-label') ?? element.textContent ?? '').trim().slice(0, 60)
  return [...document.querySelectorAll(controls)].flatMap((control) => {
    const isVisible = control.checkVisibility({ opacityProperty: true, visibilityProperty: true })
    if (!isVisible || control.closest('[inert], [aria-hidden=true]') !== null) return []
    // A table cell may clip a link. Focusing the link makes it visible.
    if (control instanceof HTMLAnchorElement && control.closest('td') !== null) control.focus()
    control.scrollIntoView({ block: 'center', inline: 'center' })
    const box = [...control.getClientRects()].find(({ width, height }) => width > 3 && height > 3)
    // Ignore controls above the viewport. The skip-to-content link stays there until it receives focus.
    if (box === undefined || box.bottom < 0) return []
    const hit = document.elementFromPoint(box.left + box.width / 2, box.top + box.height / 2)
    if (hit !== null && (control.contains(hit) || hit.closest('label')?.contains(control) === true)) return []
    return [`${nameOf(control)} is covered by ${hit === null ? 'the edge' : `${hit.tagName} ${nameOf(hit)}`}`]
  })
}
