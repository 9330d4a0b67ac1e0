// The first page of the setup wizard. The user enters or selects servers and provides their SSH credentials.
import { ActionIcon, Button, Textarea, Tooltip } from '@mantine/core'
import { IconArrowRight, IconTrash, IconUserCog } from '@tabler/icons-react'
import { type FormEvent, type KeyboardEvent, useCallback, useMemo, useRef, useState } from 'react'
import { useNavigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { findDuplicates, machineHost, formatSshAddress } from '../machineNames.ts'
import { type InputProblem, type ParsedHost, parseHosts } from '../parseHosts.ts'
import { PageLayout } from '../SetupFrame.tsx'
import { useSetup } from '../setupContext.ts'
import { saveHostInput, loadHostInput } from '../hostInputStorage.ts'
import { addHosts, withConfiguredUsers, withoutMachine, withSecrets } from './addMachines.ts'
import { DiscoveredMachines } from './DiscoveredMachines.tsx'
import { SshSettingsDialog } from './SshSettingsDialog.tsx'
import { SwarmNameInput } from '../SwarmNameInput.tsx'
import { DefaultSshSettingsPanel } from './DefaultSshSettingsPanel.tsx'
import classes from '../Setup.module.css'

export function MachinesPage() {
  const { setup, waitForSave } = useSetup()
  const navigate = useNavigate()
  const saveHosts = useAddHosts()
  const typedSecrets = useRef<readonly string[]>([])
  const form = useFormState({ initial: { hostInput: loadHostInput(setup.id) } })
  const { hostInput } = form.values
  const { machines, shared } = setup.choices
  const { hosts, errors, notes } = useMemo(() => parseHosts(hostInput), [hostInput])
  // Invalid lines are listed after the user submits, and hidden again as soon as the user edits the text.
  const lineErrors = form.errors['hostInput'] === undefined ? [] : errors
  const count = machines.length + addHosts(setup.choices, hosts).added.length
  const hasDuplicates = findDuplicates(machines, shared).size > 0
  const disabledReason =
    count === 0 && errors.length === 0
      ? 'Enter a server to continue'
      : hasDuplicates
        ? 'Remove the duplicate server'
        : null
  const updateInput = (text: string) => {
    form.set({ hostInput: text })
    saveHostInput(setup.id, text)
  }
  const submit = () => {
    if (disabledReason !== null) return
    const [firstError] = errors
    if (firstError !== undefined) return form.setErrors({ hostInput: firstError.reason })
    form.submit(async () => {
      if (hosts.length > 0) await saveHosts(hosts, typedSecrets.current)
      await waitForSave()
      updateInput('')
      await navigate(address.setup(setup.id, 'check'))
    })
  }
  return (
    <PageLayout
      title={setup.kind === 'new' ? 'Choose servers for the new swarm' : 'Choose servers to add to the swarm'}
      description="Use any Linux server that you can reach over SSH, with or without Docker. You can review all changes before they are made."
      problem={
        form.failure !== null && <ErrorNotice error={form.failure} title="The servers could not be added." />
      }
      footer={
        <>
          <span className={classes.footerStatus} role="status">
            {disabledReason ?? 'The check makes no changes to the servers'}
          </span>
          <DisabledReason reason={disabledReason}>
            <Button
              size="md"
              loading={form.isPending}
              rightSection={<IconArrowRight size={15} stroke={1.8} aria-hidden />}
              onClick={submit}
            >
              {count === 0 ? 'Check servers' : `Check ${formatPlural(count, 'server')}`}
            </Button>
          </DisabledReason>
        </>
      }
    >
      <div className={classes.columns}>
        <div className={classes.column}>
          {setup.kind === 'new' && (
            <div className={classes.swarmName}>
              <SwarmNameInput />
            </div>
          )}
          <Panel title="Servers" count={machines.length === 0 ? undefined : machines.length}>
            <form
              className={classes.fields}
              onSubmit={(event: FormEvent) => {
                event.preventDefault()
                submit()
              }}
            >
              <Textarea
                label={machines.length === 0 ? 'Addresses' : 'More addresses'}
                description="One per line: a hostname, IP address, user@host:port or full ssh command. You can also paste a table or an Ansible inventory. Press Ctrl+Enter to continue."
                placeholder={'10.40.0.11\n10.40.0.12\ndeploy@fra-3:2222'}
                value={hostInput}
                rows={Math.min(16, Math.max(4, hostInput.split('\n').length + 1))}
                onChange={(event) => updateInput(event.currentTarget.value)}
                onKeyDown={(event: KeyboardEvent) => {
                  if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return
                  event.preventDefault()
                  submit()
                }}
                error={lineErrors.length > 0}
                classNames={{ input: classes.textarea ?? '' }}
                autoComplete="off"
                spellCheck={false}
                autoFocus
              />
              <ProblemList problems={lineErrors} />
              <ProblemList problems={notes} isNote />
            </form>
            <MachineList />
          </Panel>
          <DefaultSshSettingsPanel onSecrets={(secrets) => (typedSecrets.current = secrets)} />
        </div>
        <div className={classes.column}>
          <DiscoveredMachines />
        </div>
      </div>
    </PageLayout>
  )
}

function ProblemList({
  problems,
  isNote = false,
}: {
  readonly problems: readonly InputProblem[]
  readonly isNote?: boolean
}) {
  if (problems.length === 0) return null
  return (
    <div role={isNote ? 'status' : 'alert'}>
      <ul className={classes.errors} data-note={isNote || undefined}>
        {problems.map(({ line, text, reason }) => (
          <li key={`${line} ${text} ${reason}`}>
            {line !== undefined && <b>Line {line}</b>} <code>{text}</code>: {reason}
          </li>
        ))}
      </ul>
    </div>
  )
}

function MachineList() {
  const { setup, names, change } = useSetup()
  const [editedMachineId, setEditedMachineId] = useState<string | null>(null)
  const { machines, shared } = setup.choices
  const duplicateIds = findDuplicates(machines, shared)
  const editedMachine = machines.find(({ id }) => id === editedMachineId)
  if (machines.length === 0) return null
  return (
    <ul className={classes.list} aria-label="Servers">
      {machines.map((machine) => {
        const { id, way: route } = machine
        const name = names.get(id) ?? machineHost(machine)
        return (
          <li key={id}>
            <b>{name}</b>
            <span className={classes.login}>{formatSshAddress(machine, shared)}</span>
            {duplicateIds.has(id) && <StatusLabel status="bad">Duplicate</StatusLabel>}
            {setup.inside.includes(id) ? (
              <StatusLabel status="ok">In the swarm</StatusLabel>
            ) : (
              <span className={classes.listActions}>
                {route.kind !== 'local' && (
                  <Tooltip label="Change address or login">
                    <ActionIcon
                      size="xs"
                      aria-label={`Login for ${name}`}
                      onClick={() => setEditedMachineId(id)}
                    >
                      <IconUserCog size={15} stroke={1.6} aria-hidden />
                    </ActionIcon>
                  </Tooltip>
                )}
                <Tooltip label="Remove">
                  <ActionIcon
                    size="xs"
                    aria-label={`Remove ${name}`}
                    onClick={() => change(({ choices }) => withoutMachine(choices, id))}
                  >
                    <IconTrash size={15} stroke={1.6} aria-hidden />
                  </ActionIcon>
                </Tooltip>
              </span>
            )}
          </li>
        )
      })}
      {editedMachine !== undefined && (
        <SshSettingsDialog machine={editedMachine} onClose={() => setEditedMachineId(null)} />
      )}
    </ul>
  )
}

/**
 * Returns a function that adds servers to the setup wizard. If an address has no username, the function looks
 * it up in ~/.ssh/config. If that file cannot be read, the function rejects and adds no servers.
 */
function useAddHosts(): (hosts: readonly ParsedHost[], secrets: readonly string[]) => Promise<void> {
  const { change } = useSetup()
  const client = useClient()
  return useCallback(
    async (hosts, secrets) => {
      const names = hosts.flatMap((each) => [each, ...each.jump]).map(({ host }) => host)
      const users = await client.connections.configuredUsers({ hosts: [...new Set(names)] })
      // The addresses can change the shared user, which deletes the saved secrets.
      change(({ choices }) => {
        const shared = withSecrets(choices.shared, secrets)
        return addHosts({ ...choices, shared }, withConfiguredUsers(hosts, users)).choices
      })
    },
    [client, change],
  )
}
