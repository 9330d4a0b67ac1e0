import { Button, NumberInput, SegmentedControl, Switch, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { fieldsInSection } from '#shared/services/settings.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import { FieldRow } from './FieldRow.tsx'
import { useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { SettingRows } from './SettingRows.tsx'
import classes from './ServiceForm.module.css'

const mono = { input: classes.mono ?? '' }

/** The first section of the Create page. The Edit page shows `ImageSection` instead. */
export function BasicsSection({ form }: SectionProps) {
  return (
    <FormSection title="Basics" fields={['name', 'image', 'replicas', 'command', 'args']} isOpen>
      <FieldRow label="Name" path="name">
        {(id) => (
          <TextInput
            id={id}
            placeholder="web"
            data-autofocus
            required
            autoComplete="off"
            {...form.getInputProps('name')}
          />
        )}
      </FieldRow>
      <ImageRows form={form} />
      <FieldRow label="Mode" path="mode">
        {() => (
          <>
            <SegmentedControl
              aria-label="Mode"
              data={[
                { value: 'replicated', label: 'Replicated' },
                { value: 'global', label: 'Global' },
              ]}
              {...form.getInputProps('mode')}
            />
            {form.values.mode === 'global' && <span className={classes.hint}>One task per node</span>}
            {form.values.mode === 'replicated' && (
              <NumberInput
                aria-label="Replicas"
                w={96}
                clampBehavior="none"
                {...form.getInputProps('replicas')}
              />
            )}
          </>
        )}
      </FieldRow>
      <SettingRows form={form} section="command" />
    </FormSection>
  )
}

export interface ImageSectionProps extends SectionProps {
  /** The service's current image. */
  readonly image: string
}

/** The first section of the Edit page. The Create page shows `BasicsSection` instead. */
export function ImageSection({ form, image }: ImageSectionProps) {
  return (
    <FormSection
      title="Image"
      fields={['image', 'replicas']}
      summary={<code>{form.values.image}</code>}
      isOpen
    >
      <ImageRows form={form}>
        {form.values.image === image && (
          <NewerVersionButton image={image} onUse={(newer) => form.setFieldValue('image', newer)} />
        )}
      </ImageRows>
      {form.values.mode === 'replicated' && (
        <FieldRow label="Replicas" path="replicas">
          {(id) => <NumberInput id={id} w={120} clampBehavior="none" {...form.getInputProps('replicas')} />}
        </FieldRow>
      )}
    </FormSection>
  )
}

function ImageRows({ form, children }: SectionProps & { readonly children?: ReactNode }) {
  // An image update sends the credentials anyway, if the registry accepts them.
  const sendLabel = `${useFormPage().isNew ? 'Send' : 'Always send'} registry credentials`
  return (
    <>
      <FieldRow label="Image" path="image">
        {(id) => (
          <>
            <TextInput
              id={id}
              placeholder="nginx:stable"
              required
              autoComplete="off"
              spellCheck={false}
              classNames={mono}
              {...form.getInputProps('image')}
            />
            {children}
          </>
        )}
      </FieldRow>
      <FieldRow label="Registry credentials" path="withRegistryAuth">
        {(id) => (
          <Switch
            id={id}
            aria-label={sendLabel}
            label={sendLabel}
            {...form.getInputProps('withRegistryAuth', { type: 'checkbox' })}
          />
        )}
      </FieldRow>
    </>
  )
}

/** The settings that control how the container's process starts and stops. */
export function CommandSection({ form }: SectionProps) {
  const { isNew } = useFormPage()
  const { command, args } = form.values
  const line = `${command} ${args}`.trim()
  // The Create page already shows the command fields in `BasicsSection`, so they are omitted here.
  return (
    <FormSection
      title={isNew ? 'Container' : 'Command'}
      fields={[...(isNew ? [] : fieldsInSection('command')), ...fieldsInSection('container')]}
      summary={isNew ? 'user, hostname, DNS and more' : line === '' ? 'image default' : <code>{line}</code>}
    >
      {!isNew && <SettingRows form={form} section="command" />}
      <SettingRows form={form} section="container" />
    </FormSection>
  )
}

interface NewerVersionButtonProps {
  /** The image name with its tag, such as `nginx:1.27`. */
  readonly image: string
  readonly onUse: (image: string) => void
}

/**
 * A button that sets the image field to the newest version available in the registry.
 * Renders nothing if there is no newer version or the registry is not responding.
 */
function NewerVersionButton({ image, onUse }: NewerVersionButtonProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const { data: tag = null } = useQuery({
    queryKey: [...keys.connection(connectionId), 'newerVersion', image],
    enabled: useStacksBlock() === null,
    staleTime: Infinity,
    queryFn: async ({ signal }) => {
      let newest: string | null = null
      for await (const [found] of client.images.newer({ connectionId, images: [image] }, { signal })) {
        newest = found?.tag ?? null
      }
      return newest
    },
  })
  if (tag === null) return null
  return (
    <Button variant="subtle" size="sm" onClick={() => onUse(image.replace(/:[^:/]*$/, `:${tag}`))}>
      Use {tag}
    </Button>
  )
}
