// Lists the Compose projects that run on the swarm's nodes, and starts their conversion.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useNavigate } from 'react-router'
import type { NodeProject } from '#shared/contract/standalone.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { address } from '#api/pageUrls.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useNodeProjects } from '#api/useNodeProjects.ts'
import { stackDraftKey, startDraft } from '../stackDrafts/stackDraft.ts'
import { translateDraft } from '../stackDrafts/translateDraft.ts'
import classes from './StacksPage.module.css'

export function NodeProjects({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const { drafts } = useApi()
  const navigate = useNavigate()
  const blocked = useDisabledReason('admin')
  const projects = useNodeProjects(connectionId)
  const showDraft = () => void navigate(address.stackDraft(connectionId))
  const convert = useMutation({
    mutationFn: async ({ nodeId, name }: NodeProject) => {
      const files = await client.standalone.readProject({ connectionId, nodeId, name })
      await startDraft(
        drafts.open(stackDraftKey(connectionId, null)),
        await translateDraft(client, connectionId, { ...files, name, isUnedited: true }),
        showDraft,
      )
    },
  })
  if (projects.length === 0) return null
  return (
    <div className={classes.aside}>
      <Panel title="Managed by Compose" count={projects.length} flush>
        {convert.error !== null && <ErrorNotice error={errorData(convert.error)} />}
        <ul className={classes.list}>
          {projects.map((project) => (
            <li key={`${project.nodeId}/${project.name}`} aria-label={project.name}>
              <b>{project.name}</b>
              <span>
                {project.running} of {project.containers.length} running on {project.hostname} ·{' '}
                {project.folder}
              </span>
              <ActionButton
                size="xs"
                action={{ kind: 'compose.down', project: project.name, node: project.nodeId }}
              >
                Take down…
              </ActionButton>
              <DisabledReason reason={blocked}>
                <Button
                  size="xs"
                  variant="default"
                  loading={convert.isPending && convert.variables.name === project.name}
                  onClick={() => convert.mutate(project, { onSuccess: showDraft })}
                >
                  Convert to a stack…
                </Button>
              </DisabledReason>
            </li>
          ))}
        </ul>
      </Panel>
    </div>
  )
}
