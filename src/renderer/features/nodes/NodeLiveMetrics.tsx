// Shows current node metrics that have no chart: usage per core, load average, swap and Linux pressure stall
// information (PSI).
import type { NodeMetrics } from '#shared/model/metrics.ts'
import { useMetrics } from '#api/useMetrics.ts'
import { SummaryBar } from '#ui/page/SummaryBar.tsx'
import { formatBytes } from '#ui/format.ts'
import { getUsageLevel } from '#ui/status/UsageBar.tsx'
import { formatPercent } from '../metrics/formatMetrics.ts'
import classes from './NodeLiveMetrics.module.css'

export function NodeLiveMetrics({ nodeId }: { readonly nodeId: string }) {
  const metrics = useMetrics().nodes.get(nodeId)
  if (metrics === undefined) return null
  const { load, cores, perCore, pressure } = metrics
  const facts = [
    ...(perCore.length > 1 ? [{ label: 'Per core', value: <Cores perCore={perCore} /> }] : []),
    ...(load === null
      ? []
      : [
          {
            label: 'Load average (1, 5, 15 min)',
            value: `${load.map((each) => each.toFixed(2)).join(', ')} on ${cores} ${cores === 1 ? 'core' : 'cores'}`,
          },
        ]),
    ...getSwapFacts(metrics),
    ...(pressure === null
      ? []
      : [
          {
            label: 'Resource pressure (last 10 s)',
            value: `CPU ${formatPercent(pressure.cpu)}, memory ${formatPercent(pressure.memory)}, disk ${formatPercent(pressure.io)}`,
          },
        ]),
  ]
  return facts.length === 0 ? null : (
    <div className={classes.now}>
      <SummaryBar facts={facts} />
    </div>
  )
}

function getSwapFacts({ swapUsed, swapTotal }: NodeMetrics) {
  if (swapUsed === null || swapTotal === null) return []
  const value = swapTotal === 0 ? 'None' : `${formatBytes(swapUsed)} of ${formatBytes(swapTotal)}`
  return [{ label: 'Swap', value }]
}

const BUSY_CORE_PERCENT = 90

function Cores({ perCore }: Pick<NodeMetrics, 'perCore'>) {
  return (
    <span className={classes.cores} role="img" aria-label={perCore.map(formatPercent).join(', ')}>
      {perCore.map((percent, index) => (
        <span key={index} title={`Core ${index + 1}: ${formatPercent(percent)}`}>
          <i
            data-level={getUsageLevel(percent, BUSY_CORE_PERCENT)}
            style={{ height: `${Math.min(100, percent)}%` }}
          />
        </span>
      ))}
    </span>
  )
}
