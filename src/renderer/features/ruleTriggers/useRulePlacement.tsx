// Tells the user where a new rule will run, and lets them choose this computer instead of the always-on host.
import { Group, Input, Radio } from '@mantine/core'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AutomationDraft } from '#shared/state/automation.ts'
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'

export interface RulePlacement {
  /** Null if no host watches the cluster. */
  readonly field: ReactNode
  /** Add this to the input of `automation.add`. */
  readonly input: { readonly runOn?: 'host' | 'local' }
  /** The chosen host cannot take the rule now. */
  readonly isBlocked: boolean
}

const PROBLEMS: Partial<Record<ClusterHost['state'], string>> = {
  unreachable: 'is unreachable. Try again later, or choose this computer.',
  outdated: 'runs another version. Update it in Settings, or choose this computer.',
}
const LOCAL_LIMIT = 'The rule runs only while Swarmdeck is open here.'

/** @param actions null unless the dialog is creating a rule */
export function useRulePlacement(
  connectionId: string,
  when: AutomationDraft['when'] | null,
  actions: readonly ActionInput[] | null,
): RulePlacement {
  const client = useClient()
  const { state, name } = useClusterHost(connectionId)
  const [choice, setChoice] = useState<'host' | 'local'>('host')
  const hasChoice = actions !== null && state !== 'none' && state !== 'notAttached'
  // Other actions never need this computer, and may contain text that must stay out of the cache key.
  const relevant = (actions ?? []).filter(
    (each) => 'destination' in each || each.kind === 'stack.deployNewest',
  )
  const rule = { connectionId, when: when?.kind === 'alert' ? when : null, actions: relevant }
  const { data: reason = null } = useQuery({
    queryKey: ['localReason', rule],
    queryFn: ({ signal }) => client.automation.localReason(rule, { signal }),
    enabled: hasChoice,
    placeholderData: keepPreviousData,
    gcTime: 0,
  })
  if (!hasChoice) return { field: null, input: {}, isBlocked: false }
  const runOn = reason === null ? choice : 'local'
  const problem = runOn === 'host' ? PROBLEMS[state] : undefined
  const note =
    runOn === 'local'
      ? `${reason ?? ''} ${LOCAL_LIMIT}`
      : state === 'clusterUnreachable' && `The rule cannot run until ${name} reaches this cluster again.`
  return {
    input: { runOn },
    isBlocked: problem !== undefined,
    field: (
      <Radio.Group
        label="Run on"
        value={runOn}
        onChange={(value) => setChoice(value === 'local' ? 'local' : 'host')}
        error={problem && `${name} ${problem}`}
      >
        <Group my={4}>
          <Radio value="host" label={name} disabled={reason !== null} />
          <Radio value="local" label="This computer" />
        </Group>
        {note && <Input.Description>{note}</Input.Description>}
      </Radio.Group>
    ),
  }
}
