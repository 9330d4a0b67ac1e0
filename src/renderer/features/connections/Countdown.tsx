import { formatSeconds } from '#ui/format.ts'
import { useNow } from '#ui/useNow.ts'

/** Shows the time left until `until`, such as `in 24 s`. Shows `now` once the deadline has passed. */
export function Countdown({ until }: { readonly until: string }) {
  const seconds = Math.ceil((Date.parse(until) - useNow()) / 1000)
  return <>{seconds > 0 ? `in ${formatSeconds(seconds)}` : 'now'}</>
}
