// Opens the choices for a node that is down, safest first.
import { Button, Group } from '@mantine/core'
import { useEffect, type ReactNode } from 'react'
import { useLocation } from 'react-router'
import type { ActionInput } from '#shared/actions/index.ts'
import { isWaitingForNode } from '#shared/swarm/lostNode.ts'
import { toSentences } from '#shared/text/toSentences.ts'
import { ClusterContext, useCluster, useClusterStore } from '#api/clusterHooks.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { formatList } from '#ui/format.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import classes from '#ui/NumberedSteps.module.css'
import { toRemoveAction } from '../nodeConnections/nodeHelpers.ts'
import { RejoinButton } from './RejoinButton.tsx'
import { canUnpinFrom, findUnpinRisk, toUnpinAction } from '#shared/state/unpin.ts'

export function RecoverNodeButton({
  id,
  name,
  isMain = false,
}: {
  readonly id: string
  readonly name: string
  readonly isMain?: boolean
}) {
  const store = useClusterStore()
  const { pathname } = useLocation()
  const open = () =>
    openDialog(
      `Recover ${name}`,
      ({ close }) => (
        <ClusterContext value={store}>
          <Choices nodeId={id} openedOn={pathname} onClose={close} />
        </ClusterContext>
      ),
      640,
    )
  return (
    <Button {...(!isMain && { size: 'xs', variant: 'default' })} onClick={open}>
      Recover…
    </Button>
  )
}

interface ChoicesProps {
  readonly nodeId: string
  /** The dialog closes if a choice leaves this page. */
  readonly openedOn: string
  readonly onClose: () => void
}

function Choices({ nodeId, openedOn, onClose }: ChoicesProps) {
  const { nodesById, services, health } = useCluster()
  const node = nodesById.get(nodeId)
  const finding = health?.reasons.find(({ kind, link }) => kind === 'nodeDown' && link?.id === nodeId)
  const isOver = useLocation().pathname !== openedOn || node === undefined || finding === undefined
  useEffect(() => {
    if (isOver) onClose()
  }, [isOver, onClose])
  if (isOver) return null
  const { because, remedy, action, rejoin } = finding
  const waiting = services.filter((service) => isWaitingForNode(service, node)).map(({ name }) => name)
  const pinned = services.filter(
    (service) => service.running < service.desired && canUnpinFrom(node, service),
  )
  // Each service with a risk is a separate decision.
  const unpinGroups = [...Map.groupBy(pinned, (service) => findUnpinRisk(service) ?? '')].toSorted(
    ([a], [b]) => a.localeCompare(b),
  )
  // Otherwise, this dialog would return after the action's own, and offer a removal during a restore.
  const renderButton = (label: string, input: ActionInput) => (
    <div role="presentation" onClick={({ defaultPrevented }) => defaultPrevented || onClose()}>
      <ActionButton size="xs" action={input} {...(input.kind === 'node.remove' && { color: 'red' })}>
        {label}
      </ActionButton>
    </div>
  )
  return (
    <>
      <ol className={classes.steps}>
        <Choice
          title="Bring it back"
          text={`${toSentences(because)} ${remedy ?? 'Check the server’s power and network, and that Docker is running.'}`}
        >
          {action !== null && renderButton(action.label, action.action)}
          {rejoin && <RejoinButton {...rejoin} />}
        </Choice>
        {unpinGroups.map(([risk, group]) => (
          <Choice
            key={risk}
            title={`Run ${formatList(
              group.map(({ name }) => name),
              3,
            )} on another node`}
            text={risk || 'No data needs to be restored.'}
          >
            {renderButton('Unpin…', toUnpinAction(group, node))}
          </Choice>
        ))}
        {waiting.length > 0 && (
          <Choice
            title="Restore its data on another node"
            text={`It has the data of ${formatList(waiting, 3)}. Changes since the last backup will be missing.`}
          >
            {renderButton('Restore everything…', {
              kind: 'cluster.rebuild',
              scope: { kind: 'node', node: nodeId },
            })}
          </Choice>
        )}
        <Choice
          title="Remove it from the swarm"
          text={`Do this only if it will not return. Then ${node.manager === null ? 'add a replacement' : 'promote a worker, or add a manager'}.`}
        >
          {renderButton('Remove…', toRemoveAction(node))}
        </Choice>
      </ol>
      <Group justify="flex-end" mt="sm">
        <Button variant="default" onClick={onClose} data-autofocus>
          Close
        </Button>
      </Group>
    </>
  )
}

interface ChoiceProps {
  readonly title: string
  readonly text: string
  readonly children: ReactNode
}

function Choice({ title, text, children }: ChoiceProps) {
  return (
    <li className={classes.step}>
      <div className={classes.stepText}>
        <h3>{title}</h3>
        <p>{text}</p>
      </div>
      <div className={classes.stepButtons}>{children}</div>
    </li>
  )
}
