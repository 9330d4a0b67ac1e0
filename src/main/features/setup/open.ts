// Fresh machines on their way to a swarm.
import type { RunAction } from '../../core/actions/accepted.ts'
import type { Core } from '../../core/core.ts'
import { setupHandlers } from './handlers.ts'
import { probes } from './probe/makeProbes.ts'
import type { MachineSetup } from './setupRunner.ts'
import { Setups } from './setups.ts'
import { setupTable } from './setupTable.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    /** Errors: `setup.notFound`. */
    setup(id: string): MachineSetup
  }
}

export function openSetups({ deps, store, openHost, clusters, nodeLinks }: Core, run: RunAction) {
  const setups = new Setups({
    table: setupTable(store.database, deps.log),
    secrets: store.secrets,
    run,
    log: deps.log,
    openHost,
    probes: probes({ now: Date.now }),
    clusters,
    nodeLinks,
  })
  return {
    tools: { setup: (id: string): MachineSetup => setups.session(id).runner },
    handlers: { setup: setupHandlers(setups) },
    close: () => setups.close(),
  }
}
