// A dialog that builds an image on a node and optionally pushes it. The backend first reads and stores the
// build context, and then the user confirms the build.
import { Select, Switch, Textarea, TextInput } from '@mantine/core'
import { useMemo, useState } from 'react'
import type { BuildOrigin, HeldContext } from '../../../shared/contract/builds.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import type { Adaptation } from '../../../shared/model/swarm/stack.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterSelect } from '../../api/clusterHooks.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { DialogForm } from '../../ui/form/DialogForm.tsx'
import { plainText, monoText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import type { DialogControl } from '../../ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { emptySource, hasSource, SourceFields, type SourceForm } from './SourceFields.tsx'
import classes from './SourceFields.module.css'

export interface BuildDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
  /** The suggested image name. */
  readonly image: string
  /** The service's `build` section in the Compose file. */
  readonly build?: Adaptation['build']
  /** Passed as a prop because the dialog renders outside the cluster's React context. */
  readonly nodes: readonly { readonly id: string; readonly hostname: string }[]
  readonly onAccepted?: (operation: Operation, image: string) => void
}

export function useBuildNodes(): readonly { readonly id: string; readonly hostname: string }[] {
  const nodes = useClusterSelect((state) => state.nodes)
  return useMemo(
    () =>
      [...nodes.values()]
        .filter(({ state }) => state === 'ready')
        .map(({ id, hostname }) => ({ id, hostname }))
        .sort((a, b) => a.hostname.localeCompare(b.hostname)),
    [nodes],
  )
}

interface BuildForm extends SourceForm {
  readonly image: string
  readonly node: string
  readonly dockerfile: string
  readonly target: string
  /** One `KEY=value` per line. */
  readonly args: string
  /** One `KEY=value` per line, for `RUN --mount=type=secret`. */
  readonly secrets: string
  readonly push: boolean
}

export function BuildDialog(props: BuildDialogProps) {
  const { control, build, nodes } = props
  const client = useClient()
  const form = useFormState<BuildForm>({
    initial: {
      ...emptySource,
      kind: 'folder',
      text: build?.inline ?? '',
      image: props.image,
      node: '',
      dockerfile: build?.dockerfile ?? '',
      target: build?.target ?? '',
      args: Object.entries(build?.args ?? {})
        .map(([key, value]) => `${key}=${value}`)
        .join('\n'),
      secrets: '',
      push: true,
    },
  })
  const { values } = form
  const [stagedContext, setStagedContext] = useState<HeldContext | null>(null)
  const stageContext = async () =>
    setStagedContext(
      await client.builds.hold({
        origin: toBuildOrigin(values),
        ...(values.dockerfile.trim() === '' ? {} : { dockerfilePath: values.dockerfile }),
        ...(build?.inline === undefined ? {} : { dockerfile: { path: build.dockerfile, text: values.text } }),
      }),
    )
  if (stagedContext !== null) return <ConfirmBuild {...props} form={values} held={stagedContext} />
  // Swarmdeck replaces secret values with `${NAME}` placeholders when it saves a deploy. If a build argument
  // still contains such a placeholder, the user must enter the real value.
  const redactedArgs = Object.entries(parseKeyValueLines(values.args)).flatMap(([key, value]) =>
    build?.args[key] === value && /\$\{\w+\}/.test(value) ? [key] : [],
  )
  return (
    <DialogForm
      form={form}
      onSubmit={stageContext}
      onCancel={control.close}
      submitLabel="Preview"
      disabled={!hasSource(values) || values.image.trim() === '' || redactedArgs.length > 0}
    >
      <SourceFields
        form={values}
        onChange={form.set}
        onError={(error) => form.setFailure(errorData(error))}
        kinds={['folder', 'files', 'git', 'text']}
        textLabel="Dockerfile"
        placeholder="FROM nginx:stable"
      />
      {build !== undefined && build.context !== '.' && (
        <p className={classes.quiet}>The build context is {build.context}, relative to the Compose file.</p>
      )}
      {build?.inline !== undefined && (
        <p className={classes.quiet}>
          The build uses the Compose file’s inline Dockerfile. If the Dockerfile copies no files, choose
          “Text” as the source.
        </p>
      )}
      <TextInput
        label="Image"
        description="The image name must include a registry that every node can reach."
        placeholder="registry.example.com/shop/web:1.0"
        {...form.text('image')}
        {...monoText}
      />
      <div className={classes.two}>
        <Select
          label="Build node"
          data={[
            { value: '', label: 'The connected Docker host' },
            ...nodes.map(({ id, hostname }) => ({ value: id, label: hostname })),
          ]}
          {...form.select('node')}
        />
        <TextInput label="Dockerfile" placeholder="Dockerfile" {...form.text('dockerfile')} {...plainText} />
        <TextInput
          label="Target"
          description="Defaults to the last stage."
          {...form.text('target')}
          {...plainText}
        />
        <Textarea
          label="Build arguments"
          description="KEY=value, one per line. The values are visible in the image’s history."
          {...form.text('args')}
          error={
            redactedArgs.length > 0 &&
            `Enter a value for ${redactedArgs.join(', ')}. Values from the last deploy are hidden.`
          }
          rows={2}
          classNames={{ input: classes.lowArea ?? '' }}
          spellCheck={false}
        />
        <Textarea
          label="Build secrets"
          description="KEY=value, one per line, for RUN --mount=type=secret. Not stored in the image."
          {...form.text('secrets')}
          rows={2}
          classNames={{ input: classes.lowArea ?? '' }}
          spellCheck={false}
        />
      </div>
      <Switch
        label="Push the image to its registry so that every node can pull it"
        {...form.checkbox('push')}
      />
    </DialogForm>
  )

  function toBuildOrigin({ kind, text, files, folder, url, ref, path }: SourceForm): BuildOrigin {
    switch (kind) {
      case 'folder':
        return { kind: 'folder', path: folder.trim() }
      case 'git':
        return { kind: 'git', url, ref, path }
      case 'files':
        return { kind: 'files', files: [...files] }
      case 'text':
        return {
          kind: 'files',
          files: [{ path: values.dockerfile.trim() || 'Dockerfile', text, encoding: 'utf8' }],
        }
      default:
        return kind
    }
  }
}

function ConfirmBuild({
  connectionId,
  control,
  form,
  held: stagedContext,
  onAccepted,
}: BuildDialogProps & { readonly form: BuildForm; readonly held: HeldContext }) {
  const actions = useMemo<readonly [ActionInput]>(() => {
    const { image, node, dockerfile, target, args, secrets, push } = form
    return [
      {
        kind: 'image.build',
        context: stagedContext.id,
        image: image.trim(),
        node: node === '' ? null : node,
        dockerfile: dockerfile.trim() || stagedContext.dockerfiles[0] || 'Dockerfile',
        ...(target.trim() === '' ? {} : { target: target.trim() }),
        args: parseKeyValueLines(args),
        secrets: parseKeyValueLines(secrets),
        push,
      },
    ]
  }, [form, stagedContext])
  // Build arguments often contain passwords, so the query cache gets a copy of the action without them.
  const redactedActions = useMemo<readonly [ActionInput]>(
    () => [{ kind: 'image.build', context: stagedContext.id, image: form.image.trim() }],
    [form, stagedContext],
  )
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      redactedActions={redactedActions}
      onTitle={control.setTitle}
      onClose={control.close}
      onAccepted={([operation]) => {
        if (operation !== undefined) onAccepted?.(operation, form.image.trim())
        control.close()
      }}
      confirm={form.push ? 'Build and push' : 'Build image'}
      provisional={`Build ${form.image}`}
    />
  )
}

function parseKeyValueLines(text: string): Record<string, string> {
  const pairs = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line.includes('=') && !line.startsWith('#'))
    .map((line): [string, string] => [
      line.slice(0, line.indexOf('=')).trim(),
      line.slice(line.indexOf('=') + 1),
    ])
  return Object.fromEntries(pairs)
}
