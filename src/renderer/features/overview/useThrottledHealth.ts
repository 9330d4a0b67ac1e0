// Throttles changes to the health headline, so that it stays readable while the cluster changes quickly.
import { useEffect, useState } from 'react'
import type { ClusterHealth } from '../../../shared/model/cluster.ts'

const HOLD_MS = 5_000
const weights = { healthy: 0, degraded: 1, critical: 2 } as const

/** Worse health is shown immediately. Other changes wait until the last value has been shown for `HOLD_MS`. */
export function useThrottledHealth(health: ClusterHealth | null): ClusterHealth | null {
  const [displayed, setDisplayed] = useState({ health, since: 0 })
  useEffect(() => {
    if (displayed.health === health) return undefined
    const wait = isWorse(health, displayed.health) ? 0 : displayed.since + HOLD_MS - Date.now()
    const timer = setTimeout(() => setDisplayed({ health, since: Date.now() }), Math.max(0, wait))
    return () => clearTimeout(timer)
  }, [health, displayed])
  return displayed.health
}

const isWorse = (next: ClusterHealth | null, shown: ClusterHealth | null): boolean =>
  next !== null && (shown === null || weights[next.overall] > weights[shown.overall])
