import { formatExact, formatTimeUntil } from '#ui/format.ts'
import { useNowSelector } from '#ui/useNow.ts'

export function NextRun({ at }: { readonly at: string }) {
  const remaining = useNowSelector((now) => formatTimeUntil(at, now))
  return (
    <time dateTime={at} title={formatExact(at)}>
      Runs {remaining === 'now' ? 'soon' : remaining}
    </time>
  )
}
