// What the steps of a restore and of forcing a new cluster say of how far they got, and how the next program reads it should
// this one end in the middle.

export const onlyManagerTitle = (name: string): string => `Make ${name} the only manager`

/** The machine of a step that is called so; null for any other. */
export const onlyManagerOf = (title: string): string | null =>
  /^Make (.+) the only manager$/.exec(title)?.[1] ?? null

/** What the step says that has started its engine in no swarm, so that one with an expired certificate can begin a new one. */
export const outsideDetail = 'Its engine runs in no swarm yet, with all it knew on its disk'

/** @param folder where what a restore replaced lies; null where there was nothing */
export const replacedDetail = (folder: string | null): string =>
  folder === null ? 'Done; nothing was there before' : `Done; what was there is kept as ${folder}`

/** The folder that such a detail names. */
export const replacedFolder = (detail: string): string | null =>
  /^Done; what was there is kept as (\/.+)$/.exec(detail)?.[1] ?? null
