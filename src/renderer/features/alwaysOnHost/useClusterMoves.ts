// Holds the user's choice of clusters, and moves them to the always-on host one at a time.
import { useQueryClient } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { HEARTBEAT_KEY } from './HeartbeatPanel.tsx'
import { findLocalBackups, type LocalBackup } from './LocalBackups.tsx'

export type MoveOutcome = { readonly operationId: string } | { readonly error: AppErrorData }
export type ClusterMoves = ReturnType<typeof useClusterMoves>

/** @param replan reloads `plans` */
export function useClusterMoves(plans: readonly AlwaysOnMove[], control: DialogControl, replan: () => void) {
  const client = useClient()
  const queryClient = useQueryClient()
  const form = useFormState<{ deselected: ReadonlySet<string>; withHeartbeat: boolean }>({
    initial: { deselected: new Set(), withHeartbeat: true },
  })
  const { deselected, withHeartbeat } = form.values
  const [outcomes, setOutcomes] = useState<ReadonlyMap<string, MoveOutcome>>(new Map())
  const [phase, setPhase] = useState<'choosing' | 'running' | 'stopping' | 'done'>('choosing')
  const stop = useRef(new AbortController())
  const selected = plans.filter((each) => canMove(each) && !deselected.has(each.connectionId))
  const [changing, changeDestination] = useState<LocalBackup | null>(null)
  const [changed, setChanged] = useState<readonly LocalBackup[]>([])
  const start = async (clusters: ReadonlyArray<{ connectionId: string }> = selected) => {
    stop.current = new AbortController()
    const { signal } = stop.current
    control.setLocked(true)
    setPhase('running')
    for (const { connectionId } of clusters) {
      if (signal.aborted) break
      const setOutcome = (outcome: MoveOutcome) =>
        setOutcomes((before) => new Map(before).set(connectionId, outcome))
      try {
        const action = { kind: 'alwaysOn.move', heartbeat: withHeartbeat } as const
        const { id } = await client.actions.run({ connectionId, action })
        setOutcome({ operationId: id })
        await waitForOperation(client, id, signal)
      } catch (error) {
        setOutcome({ error: errorData(error) })
      }
    }
    setPhase('done')
    control.setLocked(false)
    await Promise.all(
      [keys.audits, HEARTBEAT_KEY].map((queryKey) => queryClient.invalidateQueries({ queryKey })),
    )
  }
  return {
    plans,
    selected,
    outcomes,
    localBackups: findLocalBackups(plans.filter(({ connectionId }) => !deselected.has(connectionId))).filter(
      ({ ruleId }) => !changed.some((each) => each.ruleId === ruleId),
    ),
    changeDestination,
    /** The props of the form that replaces the dialog's content, or null. */
    destinationChange: changing && {
      backup: changing,
      onCancel: () => changeDestination(null),
      onChanged: () => {
        changeDestination(null)
        if (phase === 'choosing') return replan()
        setChanged([...changed, changing])
        void start([changing])
      },
    },
    phase,
    withHeartbeat,
    setWithHeartbeat: form.field('withHeartbeat').onChange,
    select: (connectionId: string, isSelected: boolean) => {
      const next = new Set(deselected)
      if (isSelected) next.delete(connectionId)
      else next.add(connectionId)
      form.set({ deselected: next })
    },
    start,
    stop: () => {
      setPhase('stopping')
      stop.current.abort()
    },
  }
}

/** Waits for the operation to finish. If `signal` aborts, asks the operation to stop and keeps waiting. */
async function waitForOperation(client: Client, operationId: string, signal: AbortSignal): Promise<void> {
  const stop = () => void client.actions.detach({ operationId }).catch(notifyError)
  if (signal.aborted) stop()
  signal.addEventListener('abort', stop)
  try {
    for await (const { reset, operations, removed } of client.actions.watch()) {
      const operation = operations.find(({ id }) => id === operationId)
      if (operation === undefined ? reset || removed.includes(operationId) : operation.state !== 'running')
        return
    }
  } finally {
    signal.removeEventListener('abort', stop)
  }
}

export const canMove = (plan: AlwaysOnMove): boolean => {
  const { obstacle, isThere, heartbeat, rules, stacks, gitLogins, registryLogins, channels } = plan
  const lists = [rules, stacks, gitLogins, registryLogins, channels, plan.alertRules]
  return obstacle === null && (!isThere || heartbeat === 'moves' || lists.some(({ length }) => length > 0))
}
