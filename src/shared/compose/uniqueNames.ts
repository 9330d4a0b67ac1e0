/** Returns a function that reserves a name, and appends a number if the name is taken. */
export function createUniqueNamer(reserved: readonly string[] = []): (base: string) => string {
  const lastNumbers = new Map(reserved.map((name) => [name, 1]))
  return (base) => {
    let name = base
    let number = lastNumbers.get(base) ?? 1
    while (lastNumbers.has(name)) name = `${base}${++number}`
    lastNumbers.set(name, 1).set(base, number)
    return name
  }
}
