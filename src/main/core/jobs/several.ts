// Many things at once, but not all of them.

/**
 * Runs `verb` on every item, at most `most` at a time. After an error no more are begun; rejects with the first one once
 * all that were under way have ended, so that nothing goes on behind the caller's back.
 */
export async function each<T>(
  items: readonly T[],
  most: number,
  verb: (item: T) => Promise<void>,
): Promise<void> {
  const waiting = [...items]
  const errors: unknown[] = []
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      try {
        await verb(next)
      } catch (error) {
        errors.push(error)
        waiting.length = 0
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(most, items.length) }, worker))
  if (errors.length > 0) throw errors[0]
}
