import { NumberInput, SegmentedControl, Switch, TextInput } from '@mantine/core'
import type { ReactNode } from 'react'
import { fieldsInSection } from '../../../../shared/services/settings.ts'
import { FieldRow } from './FieldRow.tsx'
import { useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { NewerVersionButton } from './NewerVersionButton.tsx'
import { SettingRows } from './SettingRows.tsx'
import classes from './ServiceForm.module.css'

const mono = { input: classes.mono ?? '' }

/** Used when creating a service. */
export function BasicsSection({ form }: SectionProps) {
  return (
    <FormSection title="Basics" fields={['name', 'image', 'replicas', 'command', 'args']}>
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
                { value: 'replicated', label: 'Replicas' },
                { value: 'global', label: 'One on every node' },
              ]}
              {...form.getInputProps('mode')}
            />
            {form.values.mode === 'replicated' && (
              <NumberInput
                aria-label="Replicas"
                w={120}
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

/** Used when editing a service. */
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
  return (
    <>
      <FieldRow label="Image" path="image">
        {(id) => (
          <>
            <TextInput
              id={id}
              placeholder="nginx:1.27"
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
            aria-label="Send registry credentials"
            label="Send registry credentials"
            {...form.getInputProps('withRegistryAuth', { type: 'checkbox' })}
          />
        )}
      </FieldRow>
    </>
  )
}

/** How the process in the container is started and stopped. */
export function CommandSection({ form }: SectionProps) {
  const { isNew } = useFormPage()
  const { command, args } = form.values
  const line = `${command} ${args}`.trim()
  // For a new service, the command is in BasicsSection.
  return (
    <FormSection
      title={isNew ? 'Container' : 'Command'}
      fields={[...fieldsInSection('command'), ...fieldsInSection('container')]}
      summary={isNew ? '' : line === '' ? 'image default' : <code>{line}</code>}
    >
      {!isNew && <SettingRows form={form} section="command" />}
      <SettingRows form={form} section="container" />
    </FormSection>
  )
}
