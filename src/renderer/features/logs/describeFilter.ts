import { logLevels } from '#shared/text/logLevel.ts'
import { formatCount, formatList, formatPlural } from '#ui/format.ts'
import { formatSpanTime } from './logTime.ts'
import { levelNames } from './LogToolbar.tsx'
import type { LogFilter } from './logView.ts'

/** Summarizes the active filters, for example `14 of 5,170 lines: only Error, 14:12:01 to 14:15:30`. */
export function describeFilter(
  visibleCount: number,
  totalCount: number,
  { levels, span, onlyHits }: Pick<LogFilter, 'levels' | 'span' | 'onlyHits'>,
): string {
  const names = logLevels.filter((level) => levels.has(level)).map((level) => levelNames[level])
  const descriptions = [
    ...(onlyHits ? ['only matching lines'] : []),
    ...(names.length === 0 ? [] : [`only ${formatList(names)}`]),
    ...(span === null
      ? []
      : [`${formatSpanTime(span.from, Date.now())} to ${formatSpanTime(span.to, span.from)}`]),
  ]
  return `${formatCount(visibleCount)} of ${formatPlural(totalCount, 'line')}${descriptions.length === 0 ? '' : `: ${descriptions.join(', ')}`}`
}
