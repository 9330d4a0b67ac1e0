/**
 * Retries `check` until it passes, and returns the elapsed milliseconds. On timeout, throws the last error.
 * @param timeoutMs The default is generous: on a busy host, the swarm's leader can stall for 90 seconds after
 * a manager joins.
 */
export async function eventually(check: () => void | Promise<void>, timeoutMs = 120_000): Promise<number> {
  const startedAt = Date.now()
  for (;;) {
    try {
      await check()
      return Date.now() - startedAt
    } catch (error) {
      const elapsed = Date.now() - startedAt
      if (elapsed > timeoutMs) throw error
      // Poll less often as the wait gets longer. Most checks start a process, which takes CPU time from other tests.
      await new Promise((resolve) => setTimeout(resolve, Math.min(50 + elapsed / 20, 1000)))
    }
  }
}
