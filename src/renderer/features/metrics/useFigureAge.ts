// How old a figure is, where that is worth saying.
import type { Figures } from '../../api/figures.ts'
import { formatSeconds } from '../../ui/format.ts'
import { useAtNow } from '../../ui/useNow.ts'

/**
 * `2 min 5 s`; null while it is one of the last three readings.
 * @param at when it was read, by the program's clock; null: with the newest reading
 */
export function useFigureAge(figures: Figures, at: string | null): string | null {
  const read = at === null ? figures.at : Date.parse(at)
  // The clocks of the program and of this page may differ; what counts is how long ago the newest reading arrived.
  const here = read === null || figures.at === null ? null : figures.receivedAt - (figures.at - read)
  return useAtNow((now) =>
    here === null || now - here <= 3 * figures.paceMs ? null : formatSeconds(rounded(now - here)),
  )
}

/** Whole seconds, above a minute whole minutes, so that the page does not tick with every old figure. */
const rounded = (ms: number): number => (ms < 60_000 ? Math.floor(ms / 1000) : Math.floor(ms / 60_000) * 60)
