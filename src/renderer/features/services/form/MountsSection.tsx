import { Checkbox, Select, TextInput } from '@mantine/core'
import { AddButton } from '#ui/AddButton.tsx'
import { FieldList } from './FieldRow.tsx'
import { useFormPage } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import type { SectionProps } from './formTypes.ts'
import { formatListItem } from './formatListItem.ts'
import { RemoveButton } from './RemoveButton.tsx'
import classes from './ServiceForm.module.css'

export function MountsSection({ form }: SectionProps) {
  const { mounts } = form.values
  const { isNew } = useFormPage()
  return (
    <FormSection
      title="Mounts"
      fields={['mounts']}
      summary={mounts.length === 0 ? 'none' : <code>{mounts.map(formatListItem).join(', ')}</code>}
      isOpen={isNew}
    >
      <FieldList label="Mounts" path="mounts">
        {mounts.map((mount, index) => (
          <div key={index} className={classes.item} role="group" aria-label={`Mount ${index + 1}`}>
            <Select
              label="Type"
              w={110}
              allowDeselect={false}
              data={[
                { value: 'volume', label: 'Volume' },
                { value: 'bind', label: 'Folder' },
                { value: 'tmpfs', label: 'Memory' },
              ]}
              {...form.getInputProps(`mounts.${index}.type`)}
            />
            {mount.type === 'tmpfs' ? (
              <TextInput
                label="Size limit"
                placeholder="64MiB"
                w={110}
                {...form.getInputProps(`mounts.${index}.size`)}
              />
            ) : (
              <TextInput
                label={mount.type === 'bind' ? 'Folder on the node' : 'Volume'}
                placeholder={mount.type === 'bind' ? '/srv/data' : 'anonymous volume'}
                className={classes.wide}
                classNames={{ input: classes.mono ?? '' }}
                {...form.getInputProps(`mounts.${index}.source`)}
              />
            )}
            <TextInput
              label="Container path"
              placeholder="/data"
              className={classes.wide}
              classNames={{ input: classes.mono ?? '' }}
              {...form.getInputProps(`mounts.${index}.target`)}
            />
            {mount.type !== 'tmpfs' && (
              <Checkbox
                className={classes.check}
                label="Read-only"
                {...form.getInputProps(`mounts.${index}.readOnly`, { type: 'checkbox' })}
              />
            )}
            {mount.type === 'volume' && (
              <Checkbox
                className={classes.check}
                label="nocopy"
                title="Do not copy the image’s files into an empty volume"
                {...form.getInputProps(`mounts.${index}.noCopy`, { type: 'checkbox' })}
                checked={mount.noCopy === true}
              />
            )}
            <RemoveButton
              noun="mount"
              position={index + 1}
              onClick={() => form.removeListItem('mounts', index)}
            />
          </div>
        ))}
        <AddButton
          onAdd={() =>
            form.insertListItem('mounts', {
              type: 'volume',
              source: '',
              target: '',
              readOnly: false,
              size: '',
            })
          }
        >
          Add mount
        </AddButton>
      </FieldList>
    </FormSection>
  )
}
