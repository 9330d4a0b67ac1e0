// Arranges the consequences for several services as one table. A sentence that applies to many appears once.
import type { Consequence, ServiceRow } from '#shared/state/operation.ts'
import { joinNames } from '#shared/text/strings.ts'

export interface TableRow extends ServiceRow {
  /** The tone of the service's worst warning, which may be one that it shares. */
  readonly tone: 'bad' | 'warn' | null
  /** The outcome and the warnings, unless the dialog states them once for several services. */
  readonly results: readonly Consequence[]
}

const MAX_LISTED_SERVICES = 8
const TONE_ORDER = ['bad', 'warn', null]

export const isWarning = ({ tone }: Consequence): boolean => tone === 'bad' || tone === 'warn'
const toSentenceKey = ({ tone, text, brief = text }: Consequence): string => `${tone} ${brief}`
const toFullKey = (each: Consequence): string => `${toSentenceKey(each)}\n${each.detail}`

/** A warning that only its row shows must not be scrolled out of view by rows that share theirs. */
const rank = ({ tone, results }: TableRow): number =>
  2 * TONE_ORDER.indexOf(tone) + (results.some(isWarning) ? 0 : 1)

/**
 * @returns the rows, worst first, and the consequences to show outside the table. Such a consequence has no
 * `service` if it applies to every row.
 */
export function toServiceTable(
  consequences: readonly Consequence[],
  services: readonly ServiceRow[],
): { readonly rows: readonly TableRow[]; readonly rest: readonly Consequence[] } {
  const tagged = consequences.filter(({ service }) => service !== undefined)
  const byService = Map.groupBy(tagged, ({ service = '' }) => service)
  const names = [...new Set([...services.map(({ name }) => name), ...byService.keys()])]
  if (names.length < 2 && services.length === 0) return { rows: [], rest: consequences }
  // Services that also share the detail form their own group, so that their rows do not repeat it.
  const twins = Map.groupBy(tagged, toFullKey)
  const toGroupKey = (each: Consequence): string =>
    each.detail !== '' && twins.get(toFullKey(each))?.length !== 1 ? toFullKey(each) : toSentenceKey(each)
  const groups = Map.groupBy(tagged, toGroupKey)
  const groupOf = (each: Consequence) => groups.get(toGroupKey(each)) ?? []
  const usersOf = (each: Consequence) => [...new Set(groupOf(each).flatMap(({ service }) => service ?? []))]
  const hasOneDetail = (each: Consequence) => groupOf(each).every(({ detail }) => detail === each.detail)
  const inTable = new Set<Consequence>()
  const rows = names.map((name): TableRow => {
    const row = services.find((each) => each.name === name) ?? { name }
    const own = byService.get(name) ?? []
    const outcome = (row.result ?? row.now) === undefined ? own.find((each) => !isWarning(each)) : undefined
    const results = own.flatMap((each): Consequence | [] => {
      const text = each.brief ?? each.text
      const users = usersOf(each).length
      if (each === outcome && users < names.length) {
        inTable.add(each)
        return { ...each, text }
      }
      if (!isWarning(each)) return []
      if (users > 1) return hasOneDetail(each) ? [] : { ...each, text: '' }
      inTable.add(each)
      return { ...each, text }
    })
    const tone = (['bad', 'warn'] as const).find((worst) => own.some((each) => each.tone === worst)) ?? null
    return { ...row, tone, results }
  })
  const rest = consequences.flatMap((each): Consequence | Consequence[] => {
    if (each.service === undefined) return each
    const { tone, text, brief = text } = each
    const users = usersOf(each)
    if (users.length === 1) return inTable.has(each) ? [] : { ...each, text: withName(each.service, text) }
    if (groupOf(each).find((other) => !inTable.has(other)) !== each) return []
    const detail = hasOneDetail(each) ? each.detail : ''
    return users.length === names.length
      ? { tone, text: `Each listed service: ${brief}`, detail }
      : { ...each, text: `${joinNames(users, MAX_LISTED_SERVICES)}: ${brief}`, detail }
  })
  return { rows: rows.toSorted((a, b) => rank(a) - rank(b)), rest }
}

export const withName = (name: string, text: string): string =>
  text.includes(name) ? text : `${name}: ${text}`
