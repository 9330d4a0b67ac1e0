// What becomes of a volume that was described: part of a stack, a mount of a service that runs, or made on chosen nodes.
import { Button, Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import { useState } from 'react'
import { z } from 'zod'
import { volumeName } from '../../../shared/actions/storage.ts'
import { volumeYaml } from '../../../shared/storage/shareOptions.ts'
import { commandLine } from '../../../shared/actions/index.ts'
import { useCluster } from '../../api/cluster.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { validate } from '../../ui/form/validation.ts'
import { openDialog } from '../../ui/openDialog.tsx'
import { Panel } from '../../ui/Panel.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { MountDialog } from './MountDialog.tsx'
import { useInStack } from './useInStack.tsx'
import classes from './Storage.module.css'

type Options = Readonly<Record<string, string>>

export interface UseVolumeProps {
  /** Null while the share is not described yet. */
  readonly options: Options | null
  /** Whose kept password goes where the options hold a masked one. */
  readonly profile: string | undefined
  /** As typed, for the variable of a stack’s file. */
  readonly password: string
  /** Why the share may not work, as far as it was tried. */
  readonly doubt?: string | null
  /** What has to be done before it is used; null: nothing. */
  readonly owed?: string | null
  /** The user goes on without that. */
  readonly onWaive?: () => void
}

const ways = [
  { value: 'stack', label: 'In a stack' },
  { value: 'service', label: 'In a service' },
  { value: 'nodes', label: 'On nodes' },
]

const nameField = z.object({ name: volumeName })

export function UseVolume({
  options,
  profile,
  password,
  doubt = null,
  owed = null,
  onWaive,
}: UseVolumeProps) {
  const form = useFormState({
    initial: { way: 'stack', name: '' },
    validate: (values) => validate(nameField, values),
    quietIfEmpty: ['name'],
  })
  const { way } = form.values
  const part = {
    name: form.data?.name ?? 'data',
    options: options ?? {},
    profile,
    password,
    missing: options === null ? 'The share is not described yet' : form.isValid ? owed : 'Give it a name',
  }
  return (
    <Panel title="Use it">
      <div className={classes.form}>
        <TextInput
          label="Name of the volume"
          placeholder="shop_data"
          {...form.text('name')}
          spellCheck={false}
        />
        <SegmentedControl aria-label="Where it is used" data={ways} {...form.field('way')} />
        {doubt !== null && (
          <div className={classes.doubt}>
            <StatusWord status="warn">{doubt}</StatusWord>
            {owed !== null && (
              <Button size="compact-xs" variant="subtle" onClick={onWaive}>
                Go on without a test
              </Button>
            )}
          </div>
        )}
        {way === 'stack' && <InStack {...part} isDescribed={options !== null} />}
        {way === 'service' && <InService {...part} />}
        {way === 'nodes' && <OnNodes {...part} />}
      </div>
    </Panel>
  )
}

interface PartProps {
  readonly name: string
  readonly options: Options
  readonly profile: string | undefined
  readonly password: string
  /** Why it cannot be used yet; null: it can. */
  readonly missing: string | null
}

/** With the entry in a stack’s file the nodes make the volume by themselves when a task starts there. */
function InStack({
  name,
  options,
  password,
  missing,
  isDescribed,
}: PartProps & { readonly isDescribed: boolean }) {
  const { connection } = useCluster()
  const putInStack = useInStack(connection.id)
  const yaml = volumeYaml(name, options)
  return (
    <>
      <p className={classes.words}>
        It stands in the stack’s file, and each node makes it by itself when a task starts there.
      </p>
      {isDescribed && (
        <div className={classes.yamlBox}>
          <pre className={classes.yaml} tabIndex={0} aria-label="Entry for a stack’s file">
            {yaml.trimEnd()}
          </pre>
          <CopyButton text={yaml} label="Copy the stack entry" />
        </div>
      )}
      <div>
        <DisabledReason reason={missing}>
          <Button onClick={() => putInStack({ name, options, password })}>Use in a stack…</Button>
        </DisabledReason>
      </div>
    </>
  )
}

function InService({ name, options, profile, missing }: PartProps) {
  const { connection, services } = useCluster()
  const blocked = useBlocked('cluster')
  const none = services.length === 0 ? 'No service runs here yet' : null
  const mount = () =>
    openDialog(`Mount ${name} in a service`, (control) => (
      <MountDialog
        connectionId={connection.id}
        services={services.map((service) => service.name)}
        volume={{ name, options, profile }}
        control={control}
      />
    ))
  return (
    <>
      <p className={classes.words}>A service that runs gets it as one more mount; its tasks restart.</p>
      <div>
        <DisabledReason reason={blocked ?? missing ?? none}>
          <Button onClick={mount}>Mount in a service…</Button>
        </DisabledReason>
      </div>
    </>
  )
}

function OnNodes({ name, options, profile, missing }: PartProps) {
  const { nodes } = useCluster()
  const act = useAct()
  const blocked = useBlocked('cluster')
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set())
  const chosen = nodes.flatMap(({ id }) => (left.has(id) ? [] : id))
  const wish = {
    kind: 'volume.create',
    name,
    nodes: chosen,
    options: { ...options },
    ...(profile === undefined ? {} : { profile }),
  } as const
  const toggle = (id: string) =>
    setLeft((before) => {
      const next = new Set(before)
      if (!next.delete(id)) next.add(id)
      return next
    })
  return (
    <>
      <p className={classes.words}>It is made there now. Services and containers mount it by its name.</p>
      <fieldset className={classes.nodes}>
        <legend className={classes.words}>On these nodes</legend>
        {nodes.map(({ id, hostname }) => (
          <Checkbox key={id} label={hostname} checked={!left.has(id)} onChange={() => toggle(id)} />
        ))}
      </fieldset>
      <CommandLine commands={commandLine({ ...wish, driver: 'local', labels: {} })} />
      <div>
        <DisabledReason reason={blocked ?? missing ?? (chosen.length === 0 ? 'Choose a node' : null)}>
          <Button onClick={() => act(wish)}>Create on nodes…</Button>
        </DisabledReason>
      </div>
    </>
  )
}
