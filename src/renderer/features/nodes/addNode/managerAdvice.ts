const MAX_USEFUL_MANAGERS = 7

/** Describes how another manager affects fault tolerance. Returns an empty string until the nodes have loaded. */
export function describeExtraManager(managers: number): string {
  if (managers < 1) return ''
  const next = managers + 1
  if (next > MAX_USEFUL_MANAGERS) return `More than ${MAX_USEFUL_MANAGERS} managers slow down every change.`
  if (next % 2 === 0)
    return `${next} managers tolerate no more failures than ${managers}, so aim for ${next + 1}.`
  return `With ${next} managers, ${managers / 2} can fail.`
}
