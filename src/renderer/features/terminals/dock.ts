// How the dock of terminals stands: open or not, how high, which terminals it shows. Kept over reloads.
// Only its size is shared between windows: two windows that showed the same terminal would resize it in turn.
import { z } from 'zod'
import { liveValue, type LiveValue } from '../../api/liveValue.ts'
import { keepKeys } from './keptKeys.ts'

export interface Dock {
  readonly isOpen: boolean
  /** Pixels. */
  readonly height: number
  /** One terminal, or two side by side; the ids of those that were closed may still be among them. */
  readonly shown: readonly string[]
  /** Of the letters in all terminals, pixels. */
  readonly fontSize: number
  /** The one that gets the focus once it is drawn. */
  readonly focus: string | null
}

/** The terminal that stands on the page of its task meanwhile, and not in the dock; by its id. */
export const terminalOnPage = liveValue<string | null>(null)

export const lowest = 120
/** Of the window's height. */
export const highest = 0.6

const key = 'swarmdeck.terminals'
const [smallestFont, usualFont, largestFont] = [8, 12, 28]
const storedView = z.object({ isOpen: z.boolean(), shown: z.array(z.string()).max(2) })
const storedSize = z.object({
  height: z.number(),
  fontSize: z.number().min(smallestFont).max(largestFont).default(usualFont),
})

function read(): Dock {
  const first: Dock = { isOpen: false, height: 280, shown: [], fontSize: usualFont, focus: null }
  try {
    const size = storedSize.safeParse(JSON.parse(localStorage.getItem(key) ?? 'null'))
    const view = storedView.safeParse(JSON.parse(sessionStorage.getItem(key) ?? 'null'))
    return { ...first, ...size.data, ...view.data }
  } catch {
    return first
  }
}

const value = liveValue<Dock>(read())
export const dock: LiveValue<Dock> = value

export function changeDock(change: Partial<Dock>): void {
  const next = { ...value.get(), ...change }
  if (typeof change.focus === 'string') keepKeys()
  value.set(next)
  try {
    const { isOpen, shown, height, fontSize } = next
    localStorage.setItem(key, JSON.stringify({ height, fontSize }))
    sessionStorage.setItem(key, JSON.stringify({ isOpen, shown }))
  } catch {
    // A browser that keeps nothing shows it closed next time.
  }
}

/** Opens the dock at this terminal: in the place of the one that has the focus, else of the first. */
export function showTerminal(id: string, inPlaceOf: string | null = null): void {
  const { shown } = dock.get()
  const at = Math.max(0, inPlaceOf === null ? 0 : shown.indexOf(inPlaceOf))
  const next = shown.includes(id) ? shown : shown.length === 0 ? [id] : shown.with(at, id)
  changeDock({ isOpen: true, shown: next, focus: id })
}

/** Two terminals side by side, or one again. */
export function splitDock(ids: readonly string[]): void {
  const shown = dock.get().shown.filter((id) => ids.includes(id))
  const other = ids.find((id) => !shown.includes(id))
  changeDock({ shown: shown.length > 1 || other === undefined ? shown.slice(0, 1) : [...shown, other] })
}

/** Larger by 1, smaller by -1, as at first by 0. */
export function changeFontSize(by: number): void {
  const wanted = by === 0 ? usualFont : value.get().fontSize + by
  changeDock({ fontSize: Math.max(smallestFont, Math.min(wanted, largestFont)) })
}

export const fittingHeight = (height: number): number =>
  Math.round(Math.max(lowest, Math.min(height, window.innerHeight * highest)))
