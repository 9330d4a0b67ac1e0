// Invites the first deploy in an empty cluster.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { ActionInput } from '#shared/actions/index.ts'
import { pinnedImage } from '#shared/imageTags.ts'
import { address } from '#api/pageUrls.ts'
import { useOperations, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { Logo } from '#ui/logo/Logo.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import classes from './Overview.module.css'
import { ProjectsHint } from '../stackDrafts/ProjectsHint.tsx'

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

const SAMPLE_TEMPLATES = ['nextcloud', 'wordpress', 'gitea', 'monitoring', 'immich']

export function FirstSteps({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, services, synced } = state
  if (!synced || services.length > 0) return null
  return (
    <section className={classes.invitation} aria-label="First steps">
      <div className={classes.row}>
        {SAMPLE_TEMPLATES.map((id) => (
          <Logo key={id} template={id} size={40} />
        ))}
      </div>
      <h2>The swarm is ready. What do you want to run?</h2>
      <p>Start from a template, a Compose file, a Git repository or an image.</p>
      <div className={classes.row}>
        <Button component={Link} to={address.deploy(connection.id)}>
          Deploy your first stack
        </Button>
        {connection.stacks === undefined && (
          <>
            <ActionButton action={createSample}>Create sample service…</ActionButton>
            <RebuildButton />
          </>
        )}
      </div>
      {connection.stacks === undefined && <ProjectsHint connectionId={connection.id} />}
      <SetupResult connectionId={connection.id} />
    </section>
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
    ?.steps.find(({ facts }) => facts?.isNetworkTest)
  return test === undefined ? null : (
    <p>
      <b>Setup result:</b> {test.detail}.
    </p>
  )
}
