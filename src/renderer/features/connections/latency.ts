/** Formats a latency like `12 ms`. Values under 10 ms have one decimal place, such as `0.4 ms`. */
export function formatLatency(ms: number): string {
  return ms >= 10 ? `${Math.round(ms)} ms` : `${Math.max(0.1, Math.round(ms * 10) / 10)} ms`
}
