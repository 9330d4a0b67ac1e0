// For tests of what becomes true after a while.

/**
 * Tries until it holds; the last failure where it never does. Resolves with how long it took.
 *
 * @param within milliseconds. Two minutes where nothing is said: on a busy machine a leader may decide nothing for a minute and
 *   a half after it has let a manager in, and no test's speed is judged
 */
export async function eventually(check: () => void | Promise<void>, within = 120_000): Promise<number> {
  const began = Date.now()
  for (;;) {
    try {
      await check()
      return Date.now() - began
    } catch (error) {
      const elapsed = Date.now() - began
      if (elapsed > within) throw error
      // Most checks start a process, so a long wait polls less often and leaves the CPU to other labs.
      await new Promise((resolve) => setTimeout(resolve, Math.min(50 + elapsed / 20, 1000)))
    }
  }
}
