// Lets the user set the font size of a terminal. A container terminal also has shell and user settings.
// Changing the shell or the user starts a new shell.
import { ActionIcon, Autocomplete, Button, Popover, Tooltip, type ComboboxParsedItem } from '@mantine/core'
import { IconMinus, IconPlus, IconSettings } from '@tabler/icons-react'
import { useState } from 'react'
import type { Terminal } from '#shared/model/containers/terminal.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import typography from '#ui/typography.module.css'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useLiveValue } from '#api/clusterHooks.ts'
import { changeDock, changeFontSize, dock } from './dockState.ts'
import { useOpenTerminal } from './useTerminals.ts'
import classes from './Terminals.module.css'

export function TerminalSettings({ terminal }: { readonly terminal: Terminal }) {
  const [isOpen, setOpen] = useState(false)
  const open = useOpenTerminal()
  const { connectionId, target } = terminal
  return (
    <Popover opened={isOpen} onChange={setOpen} position="top-end" trapFocus withinPortal>
      <Popover.Target>
        <Tooltip label="Settings">
          <ActionIcon
            size="sm"
            aria-label={`Settings of terminal ${terminal.name}`}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            <IconSettings size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
      </Popover.Target>
      <Popover.Dropdown>
        <FontSize />
        {/* The shell and user of a node terminal cannot be changed, because the connection determines them. */}
        {target.kind === 'task' && <Form terminal={terminal} onDone={() => setOpen(false)} />}
        {target.kind === 'task' && target.debug !== true && (
          <Button
            variant="default"
            fullWidth
            mt="xs"
            onClick={() => {
              setOpen(false)
              open(connectionId, { ...target, debug: true })
            }}
          >
            Open a debug shell
          </Button>
        )}
      </Popover.Dropdown>
    </Popover>
  )
}

function FontSize() {
  const { fontSize } = useLiveValue(dock)
  return (
    <div className={classes.fontSize} role="group" aria-label="Text size">
      <span>Text size</span>
      <ActionIcon size="sm" aria-label="Smaller text" data-repeatable onClick={() => changeFontSize(-1)}>
        <IconMinus size={14} stroke={1.8} aria-hidden />
      </ActionIcon>
      <output>{fontSize}</output>
      <ActionIcon size="sm" aria-label="Larger text" data-repeatable onClick={() => changeFontSize(1)}>
        <IconPlus size={14} stroke={1.8} aria-hidden />
      </ActionIcon>
    </div>
  )
}

/** Makes the dropdown list all options without filtering, and keeps it closed when the field gets focus. */
const autocompleteProps = {
  openOnFocus: false,
  filter: ({ options }: { options: ComboboxParsedItem[] }) => options,
  comboboxProps: { withinPortal: false },
}

function Form({ terminal, onDone }: { readonly terminal: Terminal; readonly onDone: () => void }) {
  const client = useClient()
  const { id, shells, wantedShell, wantedUser, state } = terminal
  const form = useFormState({
    initial: { shell: wantedShell || terminal.shell, user: wantedUser || terminal.user },
  })
  const submit = form.onSubmit(async ({ shell, user }) => {
    try {
      await client.terminals.restart({ id, shell: shell.trim(), user: user.trim() })
      changeDock({ focus: id })
      onDone()
    } catch (thrown) {
      const { field, message } = errorData(thrown)
      if (field === 'shell' || field === 'user') form.setErrors({ [field]: message })
      else notifyError(thrown)
    }
  })
  return (
    <form onSubmit={submit} className={classes.settings}>
      <Autocomplete
        label="Shell"
        placeholder="/bin/sh or /busybox sh"
        data={[...shells]}
        {...form.field('shell')}
        {...autocompleteProps}
      />
      <Autocomplete
        label="User"
        data={[...new Set(['root', ...(terminal.user === '' ? [] : [terminal.user])])]}
        placeholder="Image default"
        {...form.field('user')}
        {...autocompleteProps}
      />
      <p className={typography.note}>
        {state.state === 'running'
          ? 'Starting a new shell will stop the current one.'
          : 'The previous output stays visible above the new shell.'}
      </p>
      <Button type="submit" variant="default">
        Start a new shell
      </Button>
    </form>
  )
}
