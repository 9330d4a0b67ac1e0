// The form section for mounting secrets and configs as files in the container. It lists their names and
// never reads their contents.
import { Select, TextInput } from '@mantine/core'
import type { SpecNames } from '#shared/services/serviceSettings.ts'
import { searchableSelectProps } from '../../../theme/searchableSelectProps.ts'
import { AddButton } from '#ui/AddButton.tsx'
import { FieldList } from './FieldRow.tsx'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { RemoveButton } from './RemoveButton.tsx'
import classes from './ServiceForm.module.css'

export interface FilesSectionProps extends SectionProps {
  readonly names: SpecNames
}

export function SecretsAndConfigsSection({ form, names }: FilesSectionProps) {
  const used = [...form.values.secrets, ...form.values.configs].map(({ name }) => name)
  return (
    <FormSection
      title="Secrets & configs"
      fields={['secrets', 'configs']}
      summary={used.length === 0 ? 'none' : <code>{used.join(', ')}</code>}
    >
      <Files form={form} field="secrets" noun="secret" names={names.secrets} />
      <Files form={form} field="configs" noun="config" names={names.configs} />
    </FormSection>
  )
}

interface FilesProps extends SectionProps {
  readonly field: 'secrets' | 'configs'
  readonly noun: 'secret' | 'config'
  readonly names: SpecNames['secrets']
}

function Files({ form, field, noun, names }: FilesProps) {
  const label = noun === 'secret' ? 'Secrets' : 'Configs'
  return (
    <FieldList label={label} path={field}>
      {form.values[field].map((file, index) => (
        <div
          key={index}
          className={classes.item}
          role="group"
          aria-label={`${noun === 'secret' ? 'Secret' : 'Config'} ${index + 1}`}
        >
          <Select
            label={noun === 'secret' ? 'Secret' : 'Config'}
            placeholder={`Choose a ${noun}`}
            className={classes.wide}
            {...searchableSelectProps}
            allowDeselect={false}
            nothingFoundMessage={`There is no such ${noun}.`}
            data={[
              ...new Set([...names.map((each) => each.name), ...(file.name === '' ? [] : [file.name])]),
            ].sort()}
            {...form.getInputProps(`${field}.${index}.name`)}
          />
          <TextInput
            label="Container path"
            placeholder={noun === 'secret' ? `/run/secrets/${file.name || '…'}` : `/${file.name || '…'}`}
            className={classes.wide}
            classNames={{ input: classes.mono ?? '' }}
            {...form.getInputProps(`${field}.${index}.target`)}
          />
          <TextInput label="User ID" w={70} {...form.getInputProps(`${field}.${index}.uid`)} />
          <TextInput label="Group ID" w={70} {...form.getInputProps(`${field}.${index}.gid`)} />
          <TextInput label="File mode" w={74} {...form.getInputProps(`${field}.${index}.mode`)} />
          <RemoveButton noun={noun} position={index + 1} onClick={() => form.removeListItem(field, index)} />
        </div>
      ))}
      <AddButton
        onAdd={() => form.insertListItem(field, { name: '', target: '', uid: '0', gid: '0', mode: '0444' })}
      >
        Add {noun}
      </AddButton>
    </FieldList>
  )
}
