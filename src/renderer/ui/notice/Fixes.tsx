// Shows the fixes of an error or a finding as buttons and commands. A dialog shows the overrides itself.
import { Button, Group, Stack } from '@mantine/core'
import { modals } from '@mantine/modals'
import { createContext, useContext, type ReactNode } from 'react'
import { Link } from 'react-router'
import type { ActionFix, ChoiceFix, Fix, FixOption } from '#shared/fix.ts'
import { address } from '#api/pageUrls.ts'
import { CommandLine } from '../CommandLine.tsx'

/** The fixes that the surrounding page or dialog can apply. */
export interface FixHandlers {
  readonly options?: Partial<Record<FixOption, () => void>>
  readonly onChoose?: ((choice: ChoiceFix) => void) | undefined
  readonly renderAction?: (fix: ActionFix) => ReactNode
}
export const FixContext = createContext<FixHandlers>({})

const REGISTRIES = { label: 'Add registry credentials', to: address.settings }

/** `where` names the control, for a page that cannot set the option itself. */
const OPTIONS: Record<FixOption, { readonly label: string } & ({ to: string } | { where: string })> = {
  addressPassword: { label: 'Enter a password…', where: 'Enter it under “Address” on the project’s page.' },
  adopt: { label: 'Plan the replacement', where: 'To replace them, plan again.' },
  buildCredentials: REGISTRIES,
  buildNode: {
    label: 'Change the build node',
    where: 'To choose another node, change the setting “Build node”.',
  },
  domain: { label: 'Edit address…', where: 'The domains are under “Address” on the project’s page.' },
  email: { label: 'Enter an email…', where: 'Enter it under “Address” on the project’s page.' },
  hostKey: { label: 'Edit connection…', where: 'Enter it in the connection settings.' },
  keepEnv: { label: 'Keep the deployed variables', where: 'Or select “Keep the deployed variables”.' },
  keepImages: { label: 'Keep running images', where: 'Or choose “Keep running images” in the plan.' },
  prune: { label: 'Remove them', where: 'To remove them, select “Remove services not in the file”.' },
  pull: { label: 'Update databases and brokers', where: 'To update it, deploy the project again.' },
  rebuild: { label: 'Build again', where: 'To build them again, select “Rebuild with fresh base images”.' },
  registryCredentials: REGISTRIES,
  variable: { label: 'Set variables', where: 'Enter the values under “Variables”.' },
}

export function Fixes({ fixes = [] }: { readonly fixes?: readonly Fix[] | undefined }) {
  const { options = {}, onChoose, renderAction } = useContext(FixContext)
  const texts: ReactNode[] = []
  const buttons: ReactNode[] = []
  const addButton = (label: string, onClick: () => void) =>
    buttons.push(
      <Button key={label} variant="default" size="xs" onClick={onClick}>
        {label}
      </Button>,
    )
  for (const fix of fixes) {
    if (fix.kind === 'shell') {
      const comment = fix.node === null ? [] : [`# On ${fix.node}`]
      texts.push(<CommandLine key={fix.command} label="Command" commands={[...comment, fix.command]} />)
    }
    if (fix.kind === 'action' && renderAction) buttons.push(renderAction(fix))
    if (fix.kind === 'choice' && onChoose) addButton(fix.label, () => onChoose(fix))
    if (fix.kind !== 'option') continue
    const [option, set] = [OPTIONS[fix.option], options[fix.option]]
    if (set) addButton(option.label, set)
    else if ('where' in option) texts.push(<p key={fix.option}>{option.where}</p>)
    else
      buttons.push(
        <Button
          key={fix.option}
          component={Link}
          to={option.to}
          onClick={() => modals.closeAll()}
          variant="default"
          size="xs"
        >
          {option.label}
        </Button>,
      )
  }
  if (texts.length + buttons.length === 0) return null
  return (
    <Stack gap={6} mt={6} miw={0}>
      {texts}
      {buttons.length > 0 && <Group gap="xs">{buttons}</Group>}
    </Stack>
  )
}
