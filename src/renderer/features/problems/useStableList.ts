// Freezes a list's order while it is hovered or focused, so that rows do not move under the pointer.
import { useStableOrder } from '#ui/table/stableOrder.ts'
import { useHoverOrFocus, type HoverOrFocus } from '#ui/table/useHoverOrFocus.ts'

/** Returns the items in display order, and event handlers to attach to the list element. */
export function useStableList<Item>(
  source: readonly Item[],
  idOf: (item: Item) => string,
): { readonly items: readonly Item[]; readonly handlers: HoverOrFocus['handlers'] } {
  const { isInUse, handlers } = useHoverOrFocus()
  const byId = new Map(source.map((item) => [idOf(item), item]))
  const ids = [...byId.keys()]
  const order = useStableOrder(ids, new Set(ids), isInUse, '')
  return { items: order.flatMap((id) => byId.get(id) ?? []), handlers }
}
