// Creates, lists and restores backups of the swarm's Raft state.
import { Checkbox, Radio, Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useRef } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { backupsQuery } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useNodeConnections } from '../nodeConnections/useNodeConnections.ts'
import { RaftBackupList } from './RaftBackupList.tsx'
import classes from './Cluster.module.css'
import { RestoreDialog } from './RestoreDialog.tsx'
import { backupKeepsQuorum, type BackupChoice, backupChoices } from './raftBackupHelpers.ts'
import { useRefetchOnOperation, useSwarmOperations } from '#api/useSwarmDetails.ts'

export function RaftBackupPanel({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const backups = useQuery(backupsQuery(client, connectionId))
  useRefetchOnOperation(connectionId)
  const blocked = useDisabledReason()
  const restoreBlockedReason = useDisabledReason('admin')
  const isRunning = useSwarmOperations(connectionId).some(
    (each) => each.action.kind === 'swarm.backup' && each.state === 'running',
  )
  const nodes = useClusterSelect((state) => state.nodes)
  const nodeId = useClusterSelect(({ info }) => info?.nodeId ?? null)
  const choices = useManagerChoices(connectionId, nodes, nodeId)
  const list = backups.data
  const disabledReason = isRunning
    ? 'A backup is in progress'
    : choices.length === 0
      ? 'The list of managers has not loaded yet'
      : null
  const backUp = () =>
    openDialog('Back up the Raft state', (control) => (
      <BackUpDialog connectionId={connectionId} nodes={nodes} nodeId={nodeId} control={control} />
    ))
  const restore = () =>
    openDialog(
      'Restore the Raft state',
      (control) => <RestoreDialog connectionId={connectionId} control={control} />,
      560,
    )
  return (
    <Panel title="Raft backups" flush>
      <div className={classes.body}>
        {backups.error !== null && (
          <ErrorNotice
            error={errorData(backups.error)}
            title="The backups could not be read."
            onRetry={() => void backups.refetch()}
          />
        )}
        {list === undefined && backups.error === null && <LoadingRows label="Loading backups" rows={2} />}
        <p className={classes.description}>
          A copy of the managers’ internal database, for recovering this swarm if it loses all managers. It
          contains no volumes. Creating it stops Docker on one manager for a few seconds.
        </p>
        <div className={classes.buttons}>
          <DisabledReason reason={blocked ?? disabledReason}>
            <Button variant="default" onClick={backUp}>
              Back up Raft state…
            </Button>
          </DisabledReason>
          <DisabledReason reason={restoreBlockedReason}>
            <Button variant="default" onClick={restore}>
              Restore Raft state…
            </Button>
          </DisabledReason>
        </div>
      </div>
      {list !== undefined && list.length > 0 && <RaftBackupList backups={list} />}
    </Panel>
  )
}

interface BackUpDialogProps {
  readonly connectionId: string
  /** Must include at least one manager. */
  readonly nodes: readonly SwarmNode[]
  /** The ID of the node that Swarmdeck is connected to. */
  readonly nodeId: string | null
  readonly control: DialogControl
}

function BackUpDialog({ connectionId, nodes, nodeId, control }: BackUpDialogProps) {
  const choices = useManagerChoices(connectionId, nodes, nodeId, true)
  const form = useFormState({
    initial: { node: '', consent: false },
    suggested: { node: choices[0]?.reference ?? '' },
  })
  const { node, consent } = form.values
  const keepsQuorum = backupKeepsQuorum(choices.length, choices.filter((each) => each.reachable).length)
  // A backup that interrupts quorum requires `consent`. Set it in advance, so that the user can read the
  // preview before agreeing. The button stays disabled until the user checks the consent box.
  const previewActions = useMemo<readonly [ActionInput]>(
    () => [{ kind: 'swarm.backup', node, consent: !keepsQuorum }],
    [node, keepsQuorum],
  )
  const name = choices.find((each) => each.reference === node)?.name ?? ''
  return (
    <ActionForm
      connectionId={connectionId}
      actions={previewActions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Back up ${name}`}
      provisional={`Back up ${name}`}
      isConsentMissing={!keepsQuorum && !consent}
    >
      {choices.length > 1 && (
        <Radio.Group label="Manager to back up" {...form.field('node')}>
          <div className={classes.choices}>
            {choices.map((choice, index) => (
              <Radio
                key={choice.id}
                value={choice.reference}
                disabled={!choice.reachable}
                label={choice.name}
                description={
                  index === 0 && choice.reachable ? formatRecommendedNote(choice.note) : choice.note
                }
                {...(index === 0 ? { 'data-autofocus': true } : {})}
              />
            ))}
          </div>
        </Radio.Group>
      )}
      {!keepsQuorum && (
        <Checkbox
          label="I accept that the swarm cannot be changed for a few seconds"
          {...form.checkbox('consent')}
        />
      )}
    </ActionForm>
  )
}

/**
 * Returns the managers to choose from for a backup, with the recommended manager first.
 * @param testsConnections whether to test the connection to each manager that has not been tested yet
 */
function useManagerChoices(
  connectionId: string,
  nodes: readonly SwarmNode[],
  nodeId: string | null,
  testsConnections = false,
): readonly BackupChoice[] {
  const client = useClient()
  const { links } = useNodeConnections(connectionId)
  const testedNodeIds = useRef(new Set<string>())
  useEffect(() => {
    if (!testsConnections || links === null) return
    for (const { id, manager } of nodes) {
      if (manager === null || testedNodeIds.current.has(id) || links.get(id)?.state.state !== 'untested')
        continue
      testedNodeIds.current.add(id)
      // The response can be ignored, because `useNodeConnections` reports the new state of the connection.
      client.nodes.testLink({ connectionId, node: id }).catch(() => {})
    }
  }, [client, connectionId, nodes, links, testsConnections])
  return useMemo(() => backupChoices(nodes, nodeId, links), [nodes, nodeId, links])
}

const formatRecommendedNote = (note: string): string => `recommended${note === '' ? '' : `; ${note}`}`
