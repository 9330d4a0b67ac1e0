// The actions of one object are listed once, as data, and shown both in its page header and in its row menu.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconDots, type TablerIcon } from '@tabler/icons-react'
import { Fragment, useId, type ReactNode } from 'react'
import { Link, useNavigate } from 'react-router'
import { DisabledReason } from '../DisabledReason.tsx'
import classes from './ObjectActions.module.css'

export type ObjectAction = {
  /** Ends with an ellipsis if a dialog follows. */
  readonly label: string
  readonly icon: TablerIcon
  /** The page header shows a button, instead of listing the action under More actions. */
  readonly hasButton?: boolean
  /** A menu draws a line where the group changes, and above destructive actions. */
  readonly group?: string
  /** Omits the action from the page header, for example because the page has a tab for it. */
  readonly isRowOnly?: boolean
  readonly isDestructive?: boolean
  readonly disabledReason?: string | null
} & ({ readonly run: () => void } | { readonly to: string })

/** The commonest action comes first. `false` entries are skipped, so an action can be conditional. */
export type ObjectActions = readonly (ObjectAction | false)[]

interface ActionsProps {
  readonly actions: ObjectActions
}

/** Shows why an item is disabled. A reason that three or more items share is shown once, above the items. */
export function ActionMenuItems({ actions }: ActionsProps) {
  const run = useRunAction()
  const id = useId()
  const items = actions.filter((action) => action !== false)
  const reasons = items.map(({ disabledReason = null }) => disabledReason)
  const shared = reasons.find(
    (reason) => reason !== null && reasons.filter((each) => each === reason).length > 2,
  )
  return (
    <>
      {typeof shared === 'string' && (
        <Menu.Label id={id} className={classes.shared}>
          {shared}
        </Menu.Label>
      )}
      {items.map((action, index) => {
        const { label, icon: Icon, disabledReason = null } = action
        const hasOwnReason = disabledReason !== null && disabledReason !== shared
        const reasonId = hasOwnReason ? `${id}-${index}` : id
        const previous = items[index - 1] ?? action
        const startsGroup = previous.group !== action.group || previous.isDestructive !== action.isDestructive
        return (
          <Fragment key={label}>
            {startsGroup && <Menu.Divider />}
            <Menu.Item
              className={classes.item}
              disabled={disabledReason !== null}
              aria-label={label}
              aria-describedby={disabledReason === null ? undefined : reasonId}
              leftSection={<Icon size={15} stroke={1.6} aria-hidden />}
              data-destructive={action.isDestructive}
              onClick={() => run(action)}
            >
              {label}
              {hasOwnReason && (
                <span id={reasonId} className={classes.reason}>
                  {disabledReason}
                </span>
              )}
            </Menu.Item>
          </Fragment>
        )
      })}
    </>
  )
}

interface HeaderActionsProps extends ActionsProps {
  /** The object's name. */
  readonly name: string
  /** Shown between the buttons and the menu. */
  readonly children?: ReactNode
}

export function HeaderActions({ name, actions, children }: HeaderActionsProps) {
  const shown = actions.filter((action) => action !== false).filter(({ isRowOnly }) => isRowOnly !== true)
  const inMenu = shown.filter(({ hasButton }) => hasButton !== true)
  return (
    <>
      {shown.map(
        (action) => action.hasButton === true && <HeaderButton key={action.label} action={action} />,
      )}
      {children}
      {inMenu.length > 0 && (
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon aria-label={`More actions for ${name}`}>
              <IconDots size={16} stroke={1.6} aria-hidden />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            <ActionMenuItems actions={inMenu} />
          </Menu.Dropdown>
        </Menu>
      )}
    </>
  )
}

function HeaderButton({ action }: { readonly action: ObjectAction }) {
  const run = useRunAction()
  const props = {
    variant: 'default',
    leftSection: <action.icon size={15} stroke={1.6} aria-hidden />,
    children: action.label,
    ...(action.isDestructive === true && { color: 'red' }),
  }
  // A link cannot be disabled.
  if ('to' in action && action.disabledReason === undefined)
    return <Button component={Link} to={action.to} {...props} />
  return (
    <DisabledReason reason={action.disabledReason ?? null}>
      <Button {...props} data-href={'to' in action ? action.to : undefined} onClick={() => run(action)} />
    </DisabledReason>
  )
}

function useRunAction(): (action: ObjectAction) => void {
  const navigate = useNavigate()
  return (action) => ('to' in action ? void navigate(action.to) : action.run())
}
