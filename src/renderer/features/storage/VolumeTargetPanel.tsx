// Lets the user add a new volume to a stack file, mount it in a service, or create it on nodes.
import { Button, Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import { useState } from 'react'
import { z } from 'zod'
import { volumeName } from '#shared/actions/storage.ts'
import { volumeYaml } from '#shared/storage/shareOptions.ts'
import { commandLine } from '#shared/actions/index.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { MountDialog } from './MountDialog.tsx'
import { useAddToStack } from './useAddToStack.tsx'
import classes from './Storage.module.css'
import {
  INVALID_FOLDER,
  normalizeFolderPath,
  suggestFreeFolder,
  withFolder,
} from '#shared/storage/shareFolder.ts'
import type { CreateFolder, FolderFields, NewFolder } from './useCreateShareFolder.ts'

type Options = Readonly<Record<string, string>>

export interface VolumeTargetPanelProps {
  /** Null until the share form is valid. */
  readonly options: Options | null
  /**
   * The ID of the saved network share that holds the password. If set, the password in `options` is a
   * placeholder.
   */
  readonly profile: string | undefined
  /** The password that the user entered. If the volume is added to a stack, the password becomes a variable. */
  readonly password: string
  /** The warning to show if the share has not been tested or has failed its test. */
  readonly warning?: string | null
  /** Explains why the buttons are disabled. Set while the share still needs to be tested. */
  readonly blockedReason?: string | null
  /** True if the share's test found root_squash. */
  readonly needsNoCopy?: boolean
  /** Undefined if Swarmdeck cannot write to the share. */
  readonly createFolder?: CreateFolder | undefined
  /** The image that tests the share. */
  readonly image: string
  /** True if the path comes from a stack file, so that no folder is suggested. */
  readonly isExactPath?: boolean
  readonly onSkipTest?: () => void
}

const targetChoices = [
  { value: 'stack', label: 'In a stack' },
  { value: 'service', label: 'In a service' },
  { value: 'nodes', label: 'On nodes' },
]

const nameField = z.object({ name: volumeName })

export function VolumeTargetPanel({
  options,
  profile,
  password,
  warning = null,
  blockedReason = null,
  needsNoCopy = false,
  createFolder,
  image,
  isExactPath = false,
  onSkipTest,
}: VolumeTargetPanelProps) {
  const form = useFormState({
    initial: { target: 'stack', name: '', mayCreate: true },
    validate: (values) => validate(nameField, values),
    quietIfEmpty: ['name'],
  })
  const { target, mayCreate } = form.values
  const { services } = useCluster()
  const device = options?.['device']
  const [typedFolder, setFolder] = useState<string | null>(null)
  const name = form.data?.name ?? ''
  const suggestsFolder =
    createFolder !== undefined && !isExactPath && device?.split('/').findLast(Boolean) !== name
  const folderText =
    typedFolder ?? (suggestsFolder && name !== '' ? suggestFreeFolder(name, options ?? {}, services) : '')
  const folder = device === undefined ? '' : normalizeFolderPath(folderText)
  const newFolder = folder && mayCreate && createFolder ? { name: folder, create: createFolder } : undefined
  const sectionProps = {
    name: name || 'data',
    options: withFolder(options ?? {}, folder ?? ''),
    folderFields: {
      ...(device !== undefined && image.trim() !== '' && { image }),
      ...(newFolder && { createFolder: true }),
    },
    profile,
    password,
    disabledReason:
      options === null
        ? 'Enter the share’s details first'
        : form.isValid
          ? folder === null
            ? 'Correct the folder'
            : blockedReason
          : 'Enter a volume name',
  }
  return (
    <Panel title="Where to use the volume">
      <div className={classes.form}>
        <TextInput label="Volume name" placeholder="shop_data" {...form.text('name')} spellCheck={false} />
        {device !== undefined && (
          <TextInput
            label="Folder in the share"
            placeholder="None"
            value={folderText}
            onChange={(event) => setFolder(event.currentTarget.value)}
            error={folder === null ? INVALID_FOLDER : undefined}
            spellCheck={false}
          />
        )}
        {Boolean(folder) && createFolder !== undefined && (
          <Checkbox label="Create the folder if it does not exist" {...form.checkbox('mayCreate')} />
        )}
        <SegmentedControl
          aria-label="Where to use the volume"
          data={targetChoices}
          {...form.field('target')}
        />
        {warning !== null && (
          <div className={classes.warning}>
            <StatusLabel status="warn">{warning}</StatusLabel>
            {blockedReason !== null && (
              <Button size="compact-xs" variant="subtle" onClick={onSkipTest}>
                Continue without testing
              </Button>
            )}
          </div>
        )}
        {target === 'stack' && (
          <AddToStackSection {...sectionProps} newFolder={newFolder} showYaml={options !== null} />
        )}
        {target === 'service' && <MountInServiceSection {...sectionProps} />}
        {target === 'nodes' && <CreateOnNodesSection {...sectionProps} />}
        {needsNoCopy && target !== 'service' && (
          <p className={classes.description}>
            If you write the mount yourself, this export needs nocopy:{' '}
            <code>{sectionProps.name}:/data:nocopy</code>
          </p>
        )}
      </div>
    </Panel>
  )
}

interface SectionProps {
  readonly name: string
  readonly options: Options
  readonly profile: string | undefined
  readonly password: string
  readonly disabledReason: string | null
  /** The action creates the folder, so that nothing changes before the user confirms. */
  readonly folderFields: FolderFields
}

function AddToStackSection({
  name,
  options,
  password,
  disabledReason,
  newFolder,
  showYaml,
}: SectionProps & { readonly showYaml: boolean; readonly newFolder: NewFolder | undefined }) {
  const { connection } = useCluster()
  const addToStack = useAddToStack(connection.id)
  const yaml = volumeYaml(name, options)
  return (
    <>
      <p className={classes.description}>
        Declare the volume in the stack’s file. Each node creates the volume automatically when a task starts
        there.
      </p>
      {showYaml && (
        <div className={classes.yamlBox}>
          <pre className={classes.yaml} tabIndex={0} aria-label="YAML for the stack file">
            {yaml.trimEnd()}
          </pre>
          <CopyButton text={yaml} label="Copy YAML" />
        </div>
      )}
      <div className={classes.submit}>
        <DisabledReason reason={disabledReason}>
          <Button onClick={() => addToStack({ name, options, password }, newFolder)}>
            Create in a stack…
          </Button>
        </DisabledReason>
      </div>
    </>
  )
}

function MountInServiceSection({ name, options, profile, disabledReason, folderFields }: SectionProps) {
  const { connection, services } = useCluster()
  const blocked = useDisabledReason('cluster')
  const noServicesReason = services.length === 0 ? 'This cluster has no services yet' : null
  const mount = () =>
    openDialog(`Mount ${name} in a service`, (control) => (
      <MountDialog
        connectionId={connection.id}
        services={services.map((service) => service.name)}
        volume={{ name, options, profile, folderFields }}
        control={control}
      />
    ))
  return (
    <>
      <p className={classes.description}>
        Mount the volume in an existing service. This restarts the service’s tasks.
      </p>
      <div className={classes.submit}>
        <DisabledReason reason={blocked ?? disabledReason ?? noServicesReason}>
          <Button onClick={mount}>Create in a service…</Button>
        </DisabledReason>
      </div>
    </>
  )
}

function CreateOnNodesSection({ name, options, profile, disabledReason, folderFields }: SectionProps) {
  const { nodes } = useCluster()
  const openActionDialog = useActionDialog()
  const blocked = useDisabledReason('cluster')
  const [excluded, setExcluded] = useState<ReadonlySet<string>>(new Set())
  const selectedNodeIds = nodes.flatMap(({ id }) => (excluded.has(id) ? [] : id))
  const action = {
    kind: 'volume.create',
    name,
    nodes: selectedNodeIds,
    options: { ...options },
    ...folderFields,
    ...(profile === undefined ? {} : { profile }),
  } as const
  const toggle = (id: string) =>
    setExcluded((before) => {
      const next = new Set(before)
      if (!next.delete(id)) next.add(id)
      return next
    })
  return (
    <>
      <p className={classes.description}>
        Create the volume now. Services and containers can then mount it by name.
      </p>
      <fieldset className={classes.nodes}>
        <legend className={classes.description}>On these nodes</legend>
        {nodes.map(({ id, hostname }) => (
          <Checkbox key={id} label={hostname} checked={!excluded.has(id)} onChange={() => toggle(id)} />
        ))}
      </fieldset>
      <CommandLine commands={commandLine({ ...action, driver: 'local', labels: {} })} />
      <div className={classes.submit}>
        <DisabledReason
          reason={blocked ?? disabledReason ?? (selectedNodeIds.length === 0 ? 'Choose a node' : null)}
        >
          <Button onClick={() => openActionDialog(action)}>Create on nodes…</Button>
        </DisabledReason>
      </div>
    </>
  )
}
