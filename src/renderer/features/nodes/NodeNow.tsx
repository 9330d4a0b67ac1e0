// Current metrics that the charts do not show: per-core usage, load, swap and pressure.
import type { NodeFigures } from '../../../shared/model/metrics.ts'
import { useFigures } from '../../api/figures.ts'
import { FactStrip } from '../../ui/FactStrip.tsx'
import { formatBytes } from '../../ui/format.ts'
import { shareLevel } from '../../ui/ShareBar.tsx'
import { formatPercent } from '../metrics/figureWords.ts'
import classes from './NodeNow.module.css'

export function NodeNow({ nodeId }: { readonly nodeId: string }) {
  const figures = useFigures().nodes.get(nodeId)
  if (figures === undefined) return null
  const { load, cores, perCore, pressure } = figures
  const facts = [
    ...(perCore.length > 1 ? [{ label: 'Per core', value: <Cores perCore={perCore} /> }] : []),
    ...(load === null
      ? []
      : [
          {
            label: 'Load over 1, 5 and 15 min',
            value: `${load.map((each) => each.toFixed(2)).join(', ')} on ${cores} cores`,
          },
        ]),
    ...swapFact(figures),
    ...(pressure === null
      ? []
      : [
          {
            label: 'Time spent waiting, last 10 s',
            value: `CPU ${formatPercent(pressure.cpu)}, memory ${formatPercent(pressure.memory)}, disk ${formatPercent(pressure.io)}`,
          },
        ]),
  ]
  return facts.length === 0 ? null : (
    <div className={classes.now}>
      <FactStrip facts={facts} />
    </div>
  )
}

function swapFact({ swapUsed, swapTotal }: NodeFigures) {
  if (swapUsed === null || swapTotal === null) return []
  const value = swapTotal === 0 ? 'None' : `${formatBytes(swapUsed)} of ${formatBytes(swapTotal)}`
  return [{ label: 'Swap', value }]
}

const busyAt = 90

function Cores({ perCore }: Pick<NodeFigures, 'perCore'>) {
  return (
    <span className={classes.cores} role="img" aria-label={perCore.map(formatPercent).join(', ')}>
      {perCore.map((percent, index) => (
        <span key={index} title={`Core ${index + 1}: ${formatPercent(percent)}`}>
          <i data-level={shareLevel(percent, busyAt)} style={{ height: `${Math.min(100, percent)}%` }} />
        </span>
      ))}
    </span>
  )
}
