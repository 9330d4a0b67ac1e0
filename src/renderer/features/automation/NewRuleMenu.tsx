import { Button, Menu } from '@mantine/core'
import { IconChevronDown, IconPlus } from '@tabler/icons-react'
import { Fragment } from 'react'
import { useCluster } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { openNewRule } from './NewRuleDialog.tsx'
import { ruleChoices } from './ruleActionOptions.ts'

interface NewRuleMenuProps {
  readonly followedStacks: readonly string[]
}

export function NewRuleMenu(props: NewRuleMenuProps) {
  const blocked = useRoleBlock()
  const button = (
    <Button
      variant="default"
      leftSection={<IconPlus size={15} stroke={2} aria-hidden />}
      rightSection={<IconChevronDown size={14} stroke={2} aria-hidden />}
    >
      New rule
    </Button>
  )
  if (blocked !== null) return <DisabledReason reason={blocked}>{button}</DisabledReason>
  return (
    <Menu position="bottom-end">
      <Menu.Target>{button}</Menu.Target>
      <Menu.Dropdown mah="calc(100vh - 110px)" style={{ overflowY: 'auto' }}>
        <Choices {...props} />
      </Menu.Dropdown>
    </Menu>
  )
}

function Choices({ followedStacks }: NewRuleMenuProps) {
  const cluster = useCluster()
  return [...Map.groupBy(ruleChoices(cluster), ({ group }) => group)].map(([group, choices]) => (
    <Fragment key={group}>
      <Menu.Label>{group}</Menu.Label>
      {choices.map(({ label }) => (
        <Menu.Item key={label} onClick={() => openNewRule({ cluster, followedStacks, initial: label })}>
          {label}…
        </Menu.Item>
      ))}
    </Fragment>
  ))
}
