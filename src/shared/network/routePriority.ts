// Traefik tries the longest rule first. A route with several domains can therefore take the requests of a route for a
// path of one of them.
import { readDefinitions, splitList } from './traefikDefinitions.ts'
import { findRuleAddresses, MAX_RULE_LENGTH } from './traefikRule.ts'

export interface RankedRoute {
  readonly host: string
  readonly path: string
  /** Empty for all entry points. */
  readonly entryPoints: readonly string[]
  readonly priority: number
}

export const listRankedRoutes = (labels: Readonly<Record<string, string>>): RankedRoute[] =>
  readDefinitions(labels['traefik.enable'] === 'false' ? {} : labels).flatMap(({ protocol, options }) => {
    const rule = options.get('rule') ?? ''
    // Only a prefix takes the requests below it.
    if (protocol !== 'http' || rule.length > MAX_RULE_LENGTH || /\bPath\(/i.test(rule)) return []
    const priority = Number(options.get('priority')) || rule.length
    const entryPoints = splitList(options.get('entrypoints'))
    return findRuleAddresses(rule).flatMap(({ host, path, isConditional }) =>
      isConditional ? [] : { host, path, entryPoints, priority },
    )
  })

/** Whether `outer` gets the requests that are meant for the longer path of `inner`. */
export const hides = (outer: RankedRoute, inner: RankedRoute): boolean =>
  outer.host === inner.host &&
  outer.path !== inner.path &&
  inner.path.startsWith(outer.path) &&
  outer.priority >= inner.priority &&
  (outer.entryPoints.length === 0 ||
    inner.entryPoints.length === 0 ||
    outer.entryPoints.some((each) => inner.entryPoints.includes(each)))
