// The terminal dock's state, persisted across reloads.
// All app windows share the dock height and font size. Each window has its own list of visible terminals,
// because two windows would otherwise compete to resize the same terminal.
import { z } from 'zod'
import { liveValue, type LiveValue } from '#api/liveValue.ts'
import { startBufferingKeys } from './keyBuffer.ts'

export interface Dock {
  readonly isOpen: boolean
  /** In pixels. */
  readonly height: number
  /** The IDs of one or two visible terminals. May include terminals that have been closed. */
  readonly shown: readonly string[]
  /** In pixels. Applies to all terminals. */
  readonly fontSize: number
  /** The ID of the terminal to focus once it renders. */
  readonly focus: string | null
}

/** The ID of the terminal that is currently shown on its task's page instead of in the dock. */
export const terminalOnPage = liveValue<string | null>(null)

export const MIN_HEIGHT_PX = 120
/** The maximum height of the dock, as a fraction of the window height. */
export const MAX_HEIGHT_RATIO = 0.6

const STORAGE_KEY = 'swarmdeck.terminals'
const [MIN_FONT_PX, DEFAULT_FONT_PX, MAX_FONT_PX] = [8, 12, 28]
const storedView = z.object({ isOpen: z.boolean(), shown: z.array(z.string()).max(2) })
const storedSize = z.object({
  height: z.number(),
  fontSize: z.number().min(MIN_FONT_PX).max(MAX_FONT_PX).default(DEFAULT_FONT_PX),
})

function loadDockState(): Dock {
  const defaults: Dock = { isOpen: false, height: 280, shown: [], fontSize: DEFAULT_FONT_PX, focus: null }
  try {
    const size = storedSize.safeParse(JSON.parse(localStorage.getItem(STORAGE_KEY) ?? 'null'))
    const view = storedView.safeParse(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null'))
    return { ...defaults, ...size.data, ...view.data }
  } catch {
    return defaults
  }
}

const dockState = liveValue<Dock>(loadDockState())
export const dock: LiveValue<Dock> = dockState

export function changeDock(change: Partial<Dock>): void {
  const next = { ...dockState.get(), ...change }
  if (typeof change.focus === 'string') startBufferingKeys()
  dockState.set(next)
  try {
    const { isOpen, shown, height, fontSize } = next
    localStorage.setItem(STORAGE_KEY, JSON.stringify({ height, fontSize }))
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ isOpen, shown }))
  } catch {
    // If browser storage is unavailable, the dock starts closed after a reload.
  }
}

/**
 * Opens the dock and shows terminal `id` in place of terminal `inPlaceOf`. By default, the first visible
 * terminal is replaced.
 */
export function showTerminal(id: string, inPlaceOf: string | null = null): void {
  const { shown } = dock.get()
  const paneIndex = Math.max(0, inPlaceOf === null ? 0 : shown.indexOf(inPlaceOf))
  const next = shown.includes(id) ? shown : shown.length === 0 ? [id] : shown.with(paneIndex, id)
  changeDock({ isOpen: true, shown: next, focus: id })
}

/** Toggles between one and two panes. */
export function splitDock(ids: readonly string[]): void {
  const shown = dock.get().shown.filter((id) => ids.includes(id))
  const other = ids.find((id) => !shown.includes(id))
  changeDock({ shown: shown.length > 1 || other === undefined ? shown.slice(0, 1) : [...shown, other] })
}

/** @param by 1 to enlarge, -1 to shrink, or 0 to reset */
export function changeFontSize(by: number): void {
  const requestedSize = by === 0 ? DEFAULT_FONT_PX : dockState.get().fontSize + by
  changeDock({ fontSize: Math.max(MIN_FONT_PX, Math.min(requestedSize, MAX_FONT_PX)) })
}

export const clampHeight = (height: number): number =>
  Math.round(Math.max(MIN_HEIGHT_PX, Math.min(height, window.innerHeight * MAX_HEIGHT_RATIO)))
