// Lists, starts and takes down Compose projects on a Docker host that is not in a swarm.
import { Button, Checkbox } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useRef, useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { ComposeProject, ProjectContainer } from '#shared/contract/standalone.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Operation } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useOperations } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import type { Status } from '#ui/status/status.ts'
import { ActionForm } from '../actions/ActionForm.tsx'
import { useBlockedWithoutSwarm } from '../actions/useDisabledReason.ts'
import { operationStatus } from '../operations/operationStatus.ts'
import classes from './Standalone.module.css'
import { StartProjectDialog } from './StartProjectDialog.tsx'
import { useStopOperation } from '../operations/useStopOperation.ts'
import { withoutShownError } from '../operations/repeatedErrors.ts'

/** Swarmdeck does not watch Docker events for Compose containers, so the list of projects is polled. */
const POLL_INTERVAL_MS = 3000

export function ProjectsPanel({ connection }: { readonly connection: Connection }) {
  const client = useClient()
  const blocked = useBlockedWithoutSwarm()
  const compose = useQuery({
    queryKey: [...keys.connection(connection.id), 'standalone', 'compose'],
    queryFn: ({ signal }) => client.standalone.compose({ connectionId: connection.id }, { signal }),
    retry: false,
    staleTime: 60_000,
  })
  const projects = useQuery({
    queryKey: [...keys.connection(connection.id), 'standalone', 'projects'],
    queryFn: ({ signal }) => client.standalone.projects({ connectionId: connection.id }, { signal }),
    retry: false,
    refetchInterval: POLL_INTERVAL_MS,
  })
  const operation = useProjectOperation(connection.id)
  const composeError = compose.error === null ? null : errorData(compose.error)
  const disabledReason =
    blocked ??
    (composeError?.code === 'standalone.noCompose'
      ? 'Compose is not installed on this host'
      : (composeError?.message ?? null))
  const openStartDialog = (project?: string) =>
    openDialog(
      project === undefined ? 'Start a project' : `Update ${project}`,
      (control) => (
        <StartProjectDialog
          connectionId={connection.id}
          control={control}
          {...(project === undefined ? {} : { project })}
        />
      ),
      640,
    )
  const list = projects.data ?? []
  // Compose is optional here, and never runs on Windows, so its absence should not be the first thing a user sees.
  if (connection.endpoint.kind === 'local' && compose.data === undefined && list.length === 0) return null
  return (
    <Panel
      title="Managed by Compose"
      count={
        compose.data === undefined
          ? list.length || ''
          : `${list.length} · ${compose.data.command} ${compose.data.version}${compose.data.version.startsWith('1.') ? ' (Compose v1)' : ''}`
      }
      action={
        <DisabledReason reason={disabledReason}>
          <Button size="xs" variant="default" onClick={() => openStartDialog()}>
            Start a project…
          </Button>
        </DisabledReason>
      }
      flush
    >
      {composeError !== null && <ErrorNotice error={composeError} onRetry={() => void compose.refetch()} />}
      {projects.error !== null && projects.data === undefined && (
        <ErrorNotice error={errorData(projects.error)} onRetry={() => void projects.refetch()} />
      )}
      {projects.isPending && <LoadingRows label="Loading projects" rows={2} />}
      {projects.data !== undefined && list.length === 0 && (
        <p className={classes.note}>
          No projects yet. You can run a Compose file without a swarm. Swarmdeck uses the Docker Compose that
          is installed on this host.
        </p>
      )}
      <ul className={classes.projects}>
        {list.map((project) => (
          <li key={project.name} className={classes.project}>
            <Project
              project={project}
              reason={disabledReason}
              onUpdate={() => openStartDialog(project.name)}
              connectionId={connection.id}
            />
          </li>
        ))}
      </ul>
      {operation !== null && <ProjectOutput key={operation.id} operation={operation} />}
    </Panel>
  )
}

/** Returns the most recent Compose operation on this connection, such as starting a project. */
function useProjectOperation(connectionId: string): Operation | null {
  const operations = useOperations()
  return (
    operations.find((each) => each.connectionId === connectionId && each.target.kind === 'project') ?? null
  )
}

interface ProjectProps {
  readonly project: ComposeProject
  readonly connectionId: string
  readonly reason: string | null
  readonly onUpdate: () => void
}

function Project({ project, connectionId, reason: disabledReason, onUpdate }: ProjectProps) {
  const { name, containers, running, folder } = project
  const isFullyRunning = running === containers.length
  const openTakeDownDialog = () =>
    openDialog(`Take ${name} down`, (control) => (
      <TakeDownDialog connectionId={connectionId} project={name} control={control} />
    ))
  return (
    <>
      <div className={classes.projectHead}>
        <StatusLabel status={isFullyRunning ? 'ok' : running === 0 ? 'idle' : 'warn'}>
          {running} of {containers.length} running
        </StatusLabel>
        <h3>{name}</h3>
        <span className={classes.folder} title={folder}>
          {folder}
        </span>
        <DisabledReason reason={disabledReason}>
          <Button size="xs" variant="default" aria-label={`Update ${name}…`} onClick={onUpdate}>
            Update…
          </Button>
        </DisabledReason>
        <DisabledReason reason={disabledReason}>
          <Button size="xs" variant="default" aria-label={`Take ${name} down…`} onClick={openTakeDownDialog}>
            Take down…
          </Button>
        </DisabledReason>
      </div>
      <SimpleTable
        label={`Containers of ${name}`}
        rows={containers}
        rowId={(each) => each.id}
        overflow="break"
        className={classes.containers}
        columns={[
          {
            label: 'Status',
            render: (each) => (
              <StatusLabel status={statusOf(each)}>
                {each.status === '' ? each.state : each.status}
              </StatusLabel>
            ),
          },
          { label: 'Service', render: (each) => each.service },
          { label: 'Container', render: (each) => each.name },
          { label: 'Image', mono: true, render: (each) => each.image },
          {
            label: 'Ports',
            mono: true,
            render: (each) => each.ports.filter((port) => port.includes('->')).join(', ') || '–',
          },
        ]}
      />
    </>
  )
}

function statusOf({ state, health, exitCode }: ProjectContainer): Status {
  switch (state) {
    case 'running':
      return health === 'unhealthy' ? 'bad' : health === 'starting' ? 'busy' : 'ok'
    case 'restarting':
      return 'warn'
    case 'paused':
      return 'hold'
    case 'dead':
      return 'bad'
    case 'exited':
      return exitCode === 0 ? 'done' : 'bad'
    case 'created':
    case 'removing':
      return 'idle'
    default:
      return 'idle'
  }
}

interface TakeDownDialogProps {
  readonly connectionId: string
  readonly project: string
  readonly control: DialogControl
}

function TakeDownDialog({ connectionId, project, control }: TakeDownDialogProps) {
  const form = useFormState({ initial: { volumes: false } })
  const { volumes } = form.values
  const actions = useMemo<readonly [ActionInput]>(
    () => [{ kind: 'compose.down', project, volumes }],
    [project, volumes],
  )
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Take ${project} down`}
      provisional={`Take ${project} down`}
      hasField={false}
    >
      <Checkbox label="Also remove the project’s volumes" {...form.checkbox('volumes')} />
    </ActionForm>
  )
}

/** Shows the output of a Compose command while it runs, and then its result. */

function ProjectOutput({ operation }: { readonly operation: Operation }) {
  const outputRef = useRef<HTMLPreElement>(null)
  const { isStopping, stop } = useStopOperation(operation.id)
  const { status, word } = operationStatus(operation)
  const isRunning = operation.state === 'running'
  const text = operation.log
    .map((line) => withoutShownError(line.text, operation.error?.message ?? ''))
    .join('\n')
  useEffect(() => {
    const element = outputRef.current
    // Keep the latest output in view, like a terminal.
    if (element !== null && text !== '') element.scrollTop = element.scrollHeight
  }, [text])
  return (
    <section className={classes.output} aria-label={operation.title}>
      <div className={classes.outputHead}>
        <span>
          <StatusLabel status={status}>
            {operation.title}: {isRunning ? operation.detail : word}
          </StatusLabel>
        </span>
        {isRunning && (
          <Button size="xs" variant="default" disabled={isStopping} onClick={stop}>
            {isStopping ? 'Stopping' : 'Stop'}
          </Button>
        )}
      </div>
      {operation.error !== null && <ErrorNotice error={operation.error} />}
      {/* oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- a scrollable region must be focusable */}
      <pre ref={outputRef} className={classes.lines} tabIndex={0} aria-label="Output">
        {text}
      </pre>
    </section>
  )
}
