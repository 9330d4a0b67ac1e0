import type { Advice } from '#shared/state/operation.ts'

const HEADER = 'services:\n'

/** Joins the lines for several services of one stack, so that they can be copied at once. */
export function mergeAdvice(all: readonly Advice[]): Advice[] {
  const groups = Map.groupBy(all, ({ yaml = '', ...rest }) =>
    JSON.stringify([rest, /^services:\n(?: .*\n)+$/.test(yaml) || yaml]),
  )
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (!first?.yaml?.startsWith(HEADER)) return first ?? []
    const blocks = new Set([first, ...others].map(({ yaml = '' }) => yaml.slice(HEADER.length)))
    return { ...first, yaml: HEADER + [...blocks].join('') }
  })
}
