// Row action menus. Each row has only a plain button, and the whole table shares one menu.
import { Menu } from '@mantine/core'
import { useWindowEvent } from '@mantine/hooks'
import { IconDots } from '@tabler/icons-react'
import { useMemo, useState, type ReactNode } from 'react'
import type { Column } from './column.ts'
import { RowButton } from './RowButton.tsx'
import classes from './DataTable.module.css'

export interface RowMenu<Row> {
  /** Returns the accessible name of a row's menu button, such as `Actions for node1`. */
  readonly label: (row: Row) => string
  /** Rendered only while the menu is open. */
  readonly items: (row: Row) => ReactNode
}

interface Opened<Row> {
  readonly row: Row
  readonly button: HTMLElement
}

/** Appends a column of menu buttons to `columns`. Returns the columns and the element for the open menu. */
export function useRowMenu<Row>(
  columns: readonly Column<Row>[],
  menu: RowMenu<Row> | undefined,
): readonly [readonly Column<Row>[], ReactNode] {
  const [opened, setOpened] = useState<Opened<Row> | null>(null)
  const withMenu = useMemo(
    () =>
      menu === undefined
        ? columns
        : [
            ...columns,
            {
              id: 'menu',
              label: 'Actions',
              hideLabel: true,
              width: 48,
              align: 'right',
              hideable: false,
              cell: (row) => (
                <RowButton
                  label={menu.label(row)}
                  icon={IconDots}
                  onClick={({ currentTarget }) => setOpened({ row, button: currentTarget })}
                />
              ),
            } satisfies Column<Row>,
          ],
    [columns, menu],
  )
  const open =
    menu === undefined || opened === null ? null : (
      <OpenMenu label={menu.label(opened.row)} button={opened.button} onClose={() => setOpened(null)}>
        {menu.items(opened.row)}
      </OpenMenu>
    )
  return [withMenu, open]
}

interface OpenMenuProps {
  readonly label: string
  /** The row's button, which anchors the menu. */
  readonly button: HTMLElement
  readonly onClose: () => void
  readonly children: ReactNode
}

function OpenMenu({ label, button, onClose, children }: OpenMenuProps) {
  const [{ left, top, width, height }] = useState(() => button.getBoundingClientRect())
  const close = () => {
    onClose()
    button.focus({ preventScroll: true })
  }
  // Close the menu if its button scrolls away.
  useWindowEvent(
    'scroll',
    ({ target }) => {
      if (target instanceof Node && target.contains(button)) onClose()
    },
    true,
  )
  return (
    <Menu opened returnFocus={false} position="bottom-end" onChange={(isOpen) => isOpen || close()}>
      <Menu.Target>
        <button
          type="button"
          className={classes.menuTarget}
          aria-label={label}
          style={{ left, top, width, height }}
        />
      </Menu.Target>
      <Menu.Dropdown>{children}</Menu.Dropdown>
    </Menu>
  )
}
