// Helps the user get started in a new cluster by deploying a stack, an app or a small sample service.
import { Button } from '@mantine/core'
import { IconExternalLink } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import { Link } from 'react-router'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { pinnedImage } from '../../../shared/imageTags.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { publishedPortUrl } from '../../../shared/network/publishedPortUrl.ts'
import { address } from '../../api/pageUrls.ts'
import { useOperations, type ClusterSnapshot } from '../../api/clusterHooks.ts'
import { Panel } from '../../ui/page/Panel.tsx'
import { serviceStatus } from '../../ui/status/status.ts'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { NETWORK_TEST_TITLE } from '../../../shared/model/setup/setup.ts'
import classes from './Overview.module.css'

/** nginx is small and serves a page without any configuration. */
const createSample: ActionInput = {
  kind: 'service.create',
  draft: {
    name: 'hello',
    image: pinnedImage('nginx'),
    mode: { kind: 'replicated', replicas: 2 },
    ports: [{ published: 8080, target: 80 }],
  },
}

const isSample = ({ name, image }: Service): boolean => name === 'hello' && /^nginx:[\d.]+-alpine/.test(image)

/** This panel is shown while the cluster is empty or runs only the sample service. */
export function FirstSteps({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, services, synced } = state
  const [firstService] = services
  if (connection.stacks !== undefined) return null
  if (!synced || services.length > 1 || (firstService !== undefined && !isSample(firstService))) return null
  return (
    <Panel
      title={
        firstService === undefined
          ? 'The swarm is ready. What do you want to run?'
          : 'What do you want to run next?'
      }
      action={<RebuildButton size="xs" />}
      flush
    >
      <SetupResult connectionId={connection.id} />
      <ul className={classes.firstSteps}>
        <Step title="Deploy a stack" sentence="From a template, your Compose file, or Git.">
          <Button component={Link} to={address.newStack(connection.id)}>
            New stack
          </Button>
        </Step>
        <Step title="Deploy an app" sentence="Swarmdeck builds the app from your source code.">
          <Button variant="default" component={Link} to={address.newApp(connection.id)}>
            New app
          </Button>
        </Step>
        {firstService === undefined ? (
          <Step
            title="Try a service"
            sentence="A small web server on port 8080, to check that the swarm works."
          >
            <ActionButton action={createSample}>Create sample service…</ActionButton>
          </Step>
        ) : (
          <SampleStep service={firstService} state={state} />
        )}
      </ul>
    </Panel>
  )
}

/**
 * Shows the result of the network test that ran during setup. The wizard closes too quickly for the user to
 * read the result there.
 */
function SetupResult({ connectionId }: { readonly connectionId: string }) {
  const test = useOperations()
    .find(
      (each) =>
        each.connectionId === connectionId &&
        each.action.kind === 'swarm.addMachines' &&
        each.state === 'converged',
    )
    ?.steps.find(({ title }) => title === NETWORK_TEST_TITLE)
  return test === undefined ? null : (
    <p className={classes.setupResult}>
      <b>Setup result:</b> {test.detail}.
    </p>
  )
}

function SampleStep({ service, state }: { readonly service: Service; readonly state: ClusterSnapshot }) {
  const [port] = service.ports
  const endpoint = port === undefined ? null : publishedPortUrl(port, state.nodes)
  const { status, word } = serviceStatus(service)
  return (
    <Step title={service.name} sentence={<StatusLabel status={status}>{word}</StatusLabel>}>
      {endpoint !== null && (
        <Button
          variant="default"
          component="a"
          href={endpoint.url}
          target="_blank"
          rel="noreferrer"
          rightSection={<IconExternalLink size={14} stroke={1.6} aria-hidden />}
        >
          Open {endpoint.node}:{port?.published}
        </Button>
      )}
      <ActionButton action={{ kind: 'service.remove', service: service.name }}>Remove…</ActionButton>
    </Step>
  )
}

interface StepProps {
  readonly title: string
  readonly sentence: ReactNode
  readonly children: ReactNode
}

const Step = ({ title, sentence, children }: StepProps) => (
  <li>
    <div>
      <b>{title}</b>
      <p>{sentence}</p>
    </div>
    <span>{children}</span>
  </li>
)
