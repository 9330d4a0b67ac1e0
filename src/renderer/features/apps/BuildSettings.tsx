// Edits an app's build node, registry, Dockerfile stage and build secrets.
import { Button, Input, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import type { App } from '#shared/model/apps/app.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useCluster, useConnectionId } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { KeyValueEditor, type KeyValue } from '#ui/form/KeyValueEditor.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { getEditedSettings, SettingsForm, validateSettings } from './SettingsForm.tsx'

export function BuildSettings({ app }: { readonly app: App }) {
  const connectionId = useConnectionId()
  const blocked = useDisabledReason()
  const { nodes } = useCluster()
  return (
    <DisabledReason reason={blocked}>
      <Button
        size="xs"
        variant="default"
        aria-label="Edit build settings"
        onClick={() =>
          openDialog(
            `Build settings of ${app.name}`,
            (control) => (
              <BuildDialog connectionId={connectionId} app={app} nodes={nodes} control={control} />
            ),
            640,
          )
        }
      >
        Edit…
      </Button>
    </DisabledReason>
  )
}

interface BuildDialogProps {
  readonly connectionId: string
  readonly app: App
  readonly nodes: readonly SwarmNode[]
  readonly control: DialogControl
}

function BuildDialog({ connectionId, app, nodes, control }: BuildDialogProps) {
  const [initial] = useState(() => ({
    buildOn: app.buildOn,
    registry: app.registry,
    target: app.target ?? '',
    secrets: app.buildSecrets.map((key) => ({ key, value: '' })) as readonly KeyValue[],
  }))
  const toSettings = ({ secrets, target, ...settings }: typeof initial) => ({
    ...settings,
    target: target.trim(),
    buildSecrets: Object.fromEntries(secrets.map(({ key, value }) => [key, value])),
  })
  const form = useFormState({
    initial,
    validate: (values) =>
      validateSettings(app.name, getEditedSettings(toSettings(initial), toSettings(values)) ?? {}),
  })
  const { secrets } = form.values
  return (
    <SettingsForm
      connectionId={connectionId}
      control={control}
      action={form.data}
      masked={secrets === initial.secrets ? {} : { buildSecrets: {} }}
      isReady={form.isDirty || secrets !== initial.secrets}
    >
      <Select
        label="Build node"
        description="Where the image is built."
        data={[
          { value: '', label: 'Automatic (prefers the node with the build cache)' },
          ...nodes.map(({ id, hostname, state }) => ({
            value: id,
            label: state === 'ready' ? hostname : `${hostname} (${state})`,
          })),
        ]}
        {...form.select('buildOn')}
        data-autofocus
      />
      <TextInput
        label="Registry"
        description="Images are pushed here with the credentials saved in Settings. Leave empty to use the swarm’s registry. If the swarm has no registry, images are copied over SSH."
        placeholder="registry.example.com/shop"
        {...form.text('registry')}
        {...plainText}
      />
      {app.type === 'dockerfile' && (
        <TextInput
          label="Stage"
          description="The Dockerfile stage to use for future builds. Leave empty for the last stage."
          placeholder="production"
          {...form.text('target')}
          {...plainText}
        />
      )}
      <Input.Wrapper
        label="Build secrets"
        description="Available to “RUN --mount=type=secret,id=NAME” and not stored in the image. Leave a value empty to keep the saved secret."
        error={form.errors['buildSecrets']}
      >
        <KeyValueEditor
          noun="build secret"
          isSecret
          pairs={secrets}
          onChange={(secrets) => form.set({ secrets })}
          keyPlaceholder="NPM_TOKEN"
        />
      </Input.Wrapper>
    </SettingsForm>
  )
}
