// Previews the swarm as it will be after the setup: its name, managers and fault tolerance.
import { Panel } from '#ui/page/Panel.tsx'
import { QuorumDiagram } from '#ui/chart/QuorumDiagram.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { findFirstManager, managersOf, summarizeManagers } from '../serverRoles.ts'
import { useSetup } from '../setupContext.ts'
import { SwarmNameInput } from '../SwarmNameInput.tsx'
import { useExistingNodes } from '../useExistingNodes.ts'
import classes from '../Setup.module.css'

export function SwarmPreviewPanel() {
  const { setup, names } = useSetup()
  const nodes = useExistingNodes(setup)
  const existingManagers = nodes.filter((each) => each.manager !== null)
  const firstManagerId = findFirstManager(setup)
  const { status, title, description } = summarizeManagers(setup, {
    managers: existingManagers.length,
    workers: nodes.length - existingManagers.length,
  })
  const managers = [
    ...existingManagers.map(({ id, hostname, manager }) => ({
      id,
      name: hostname,
      leader: manager?.leader === true,
      reachable: manager?.reachability !== 'unreachable',
    })),
    ...managersOf(setup).map((id) => ({
      id,
      name: shortenAddress(names.get(id) ?? id),
      leader: id === firstManagerId,
      reachable: true,
      ...(setup.kind === 'join' && { note: 'joining' }),
    })),
  ]
  return (
    <Panel title="Swarm">
      <div className={classes.swarm}>
        {setup.kind === 'new' && <SwarmNameInput />}
        <div className={classes.managers}>
          {managers.length > 0 && <QuorumDiagram managers={managers} />}
          <div>
            <StatusLabel status={status} strong>
              {title}
            </StatusLabel>
            <p className={classes.explanation}>{description}</p>
          </div>
        </div>
      </div>
    </Panel>
  )
}

/** Shortens an IPv4 address to its last octet, such as `.11`, so that it fits in the diagram. */
const shortenAddress = (name: string): string => (/^[\d.]+$/.test(name) ? name.replace(/^.*\./, '.') : name)
