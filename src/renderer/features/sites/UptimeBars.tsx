// Draws one bar for each day. The part of a day that nobody watched stays gray.
import { useState } from 'react'
import { UPTIME_DAYS, type SiteUptime } from '#shared/model/apps/site.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { formatSeconds } from '#ui/format.ts'
import { useNowSelector } from '#ui/useNow.ts'
import classes from './SitesPage.module.css'

const [STEP_PX, HEIGHT_PX, MIN_OUTAGE_PX] = [3, 16, 5]
/** The time since the last check is not recorded yet, but is not a gap. */
const RECORD_DELAY_MS = 120_000
const DAYS = Array.from({ length: UPTIME_DAYS }, (_, day) => day)

const sum = (values: readonly number[] = []): number => values.reduce((total, each) => total + each, 0)
const drawBars = (heightOf: (day: number) => number): string =>
  DAYS.map((day) => `M${day * STEP_PX + 1} ${HEIGHT_PX}v${-heightOf(day)}`).join('')
const describeTimes = (up = 0, down = 0): string =>
  up + down === 0
    ? 'not watched'
    : `watched for ${formatSeconds(up + down)}, ${down === 0 ? 'no outages' : `down for ${formatSeconds(down)}`}`

const describeUptime = (uptime: SiteUptime | undefined): string =>
  `Last ${UPTIME_DAYS} days: ${describeTimes(sum(uptime?.upSeconds), sum(uptime?.downSeconds))}`

export function UptimeBars({ uptime }: { readonly uptime: SiteUptime | undefined }) {
  const now = useNowSelector((time) => time - (time % 60_000))
  const [hovered, setHovered] = useState(0)
  const { upSeconds: up = [], downSeconds: down = [], firstDay } = uptime ?? {}
  const startOf = (day: number): number => Date.parse(firstDay ?? '') + day * DAY_MS
  const toHeight = (day: number, seconds = 0): number => {
    const share = (seconds * 1000 + RECORD_DELAY_MS) / Math.min(DAY_MS, Math.max(1, now - startOf(day)))
    return seconds && Math.max(1, Math.floor(HEIGHT_PX * Math.min(1, share)))
  }
  const downHeight = (day: number): number =>
    down[day] ? Math.max(MIN_OUTAGE_PX, toHeight(day, down[day])) : 0
  const title =
    uptime &&
    `${new Date(startOf(hovered)).toISOString().slice(0, 10)} (UTC): ${describeTimes(up[hovered], down[hovered])}`
  return (
    <span className={classes.uptime}>
      <svg
        role="img"
        aria-label={describeUptime(uptime)}
        viewBox={`0 0 ${UPTIME_DAYS * STEP_PX} ${HEIGHT_PX}`}
        preserveAspectRatio="none"
        height={HEIGHT_PX}
        onMouseMove={({ nativeEvent, currentTarget }) =>
          setHovered(Math.floor((UPTIME_DAYS * nativeEvent.offsetX) / currentTarget.clientWidth))
        }
      >
        <title>{title ?? 'Not watched'}</title>
        <path stroke="var(--sd-line)" d={drawBars(() => HEIGHT_PX)} />
        <path
          stroke="var(--sd-cell)"
          d={drawBars((day) => toHeight(day, (up[day] ?? 0) + (down[day] ?? 0)))}
        />
        <path stroke="var(--sd-bad)" d={drawBars(downHeight)} />
      </svg>
      {uptime && <span title={describeUptime(uptime)}>{uptime.percent}%</span>}
    </span>
  )
}
