// The menu of a table row. It opens from the row's button, on right-click, and with Shift+F10 or the Menu key.
// Each row has only a plain button, and the whole table shares one menu.
import { Menu } from '@mantine/core'
import { useWindowEvent } from '@mantine/hooks'
import { IconAppWindow } from '@tabler/icons-react'
import {
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type KeyboardEvent,
  type MouseEvent,
  type ReactNode,
} from 'react'
import { formatCount } from '../format.ts'
import { openPageInNewWindow } from '../navigation/newWindowClicks.ts'
import { ActionMenuItems } from '../page/ObjectActions.tsx'
import type { Column } from './column.ts'
import { RowButton } from './RowButton.tsx'
import classes from './DataTable.module.css'

/** Returns a row's menu items. It is called only while the menu is open. */
export type RowMenu<Row> = (row: Row) => ReactNode

interface MenuAnchor {
  readonly row: HTMLElement
  /** The row's button, or a point at the pointer. */
  readonly box: Pick<DOMRect, 'left' | 'top' | 'width' | 'height'>
  /** Gets the focus when the menu closes. */
  readonly opener: HTMLElement
}

interface RowMenuInput<Row> {
  readonly columns: readonly Column<Row>[]
  readonly menu: RowMenu<Row> | undefined
  readonly byId: ReadonlyMap<string, Row>
  readonly rowName: (row: Row) => string
}

/** Appends a column of menu buttons to `columns`. Spread the returned `handlers` on the table. */
export function useRowMenu<Row>({ columns, menu, byId, rowName }: RowMenuInput<Row>) {
  const [anchor, setAnchor] = useState<MenuAnchor | null>(null)
  const hasMenu = menu !== undefined
  const withMenu = useMemo(() => {
    const menuColumn: Column<Row> = {
      id: 'menu',
      label: 'Actions',
      hideLabel: true,
      width: 40,
      align: 'right',
      hideable: false,
      cell: (row) => (
        <RowButton
          label={`Actions for ${rowName(row)}`}
          icon="menu"
          onClick={({ currentTarget }) => setAnchor(anchorAtButton(currentTarget))}
        />
      ),
    }
    return hasMenu ? [...columns, menuColumn] : columns
  }, [columns, hasMenu, rowName])

  // On macOS, a right-click selects the word under the pointer, so check for selected text before that happens.
  const hadSelectedText = useRef(false)
  const handlers = {
    onMouseDown: () => {
      hadSelectedText.current = getSelection()?.isCollapsed === false
    },
    onContextMenu: (event: MouseEvent) => {
      const { target, clientX, clientY } = event
      const row = findRow(target)
      if (row === null || !(target instanceof Element)) return
      if (needsSystemMenu(target, row, hadSelectedText.current)) return
      event.preventDefault()
      setAnchor({ row, opener: row, box: { left: clientX, top: clientY, width: 0, height: 0 } })
    },
    onKeyDown: (event: KeyboardEvent) => {
      const isMenuKey = event.key === 'ContextMenu' || (event.key === 'F10' && event.shiftKey)
      const next = isMenuKey && event.target instanceof HTMLElement ? anchorAtButton(event.target) : null
      if (next === null) return
      event.preventDefault()
      // Mantine would take this key for a key press outside the new menu, and close it.
      event.stopPropagation()
      setAnchor(next)
    },
  }

  const id = anchor?.row.dataset['row'] ?? ''
  const row = byId.get(id)
  // Otherwise the menu of a removed row would open again if the row came back.
  if (anchor !== null && row === undefined) setAnchor(null)
  const render = (selected: ReadonlySet<string>): ReactNode =>
    menu !== undefined &&
    anchor !== null &&
    row !== undefined && (
      <OpenMenu
        key={id}
        label={`Actions for ${rowName(row)}`}
        anchor={anchor}
        onClose={() => setAnchor(null)}
      >
        {selected.size > (selected.has(id) ? 1 : 0) && (
          <Menu.Label>
            Only {rowName(row)}, not the {formatCount(selected.size)} selected
          </Menu.Label>
        )}
        {menu(row)}
        <NewWindowItem page={anchor.row.dataset['href']} />
      </OpenMenu>
    )
  return { columns: withMenu, handlers: hasMenu ? handlers : {}, isOpen: anchor !== null, render }
}

const findRow = (target: EventTarget): HTMLElement | null =>
  target instanceof Element ? target.closest<HTMLElement>('tr[data-row]') : null

function anchorAtButton(opener: HTMLElement): MenuAnchor | null {
  const row = findRow(opener)
  if (row === null) return null
  const button = row.querySelector('[data-column="menu"] button') ?? row
  return { row, opener, box: button.getBoundingClientRect() }
}

/** Selected text, text fields and links to other objects keep the menu of the system or browser. */
function needsSystemMenu(target: Element, row: HTMLElement, hadSelectedText: boolean): boolean {
  const selection = getSelection()
  if (hadSelectedText && selection?.isCollapsed === false && selection.getRangeAt(0).intersectsNode(target))
    return true
  const link = target.closest('a')?.getAttribute('href')
  if (typeof link === 'string') return link.replace(/^#/, '') !== row.dataset['href']
  return target.closest('textarea, input:not([type="checkbox"])') !== null
}

/** Replaces the same item of the system menu, which a right-click on the row's name no longer opens. */
function NewWindowItem({ page }: { readonly page: string | undefined }) {
  if (page === undefined) return null
  const action = { label: 'Open in new window', icon: IconAppWindow, run: () => openPageInNewWindow(page) }
  return (
    <>
      <Menu.Divider />
      <ActionMenuItems actions={[action]} />
    </>
  )
}

interface OpenMenuProps {
  readonly label: string
  readonly anchor: MenuAnchor
  readonly onClose: () => void
  readonly children: ReactNode
}

function OpenMenu({ label, anchor: { row, box, opener }, onClose, children }: OpenMenuProps) {
  const { left, top, width, height } = box
  const close = () => {
    onClose()
    opener.focus({ preventScroll: true })
  }
  // Set directly, because a prop would render the rows again.
  useLayoutEffect(() => {
    row.toggleAttribute('data-menu-open', true)
    return () => row.removeAttribute('data-menu-open')
  }, [row])
  // Close the menu if its row scrolls away.
  useWindowEvent(
    'scroll',
    ({ target }) => {
      if (target instanceof Node && target.contains(row)) onClose()
    },
    true,
  )
  return (
    <Menu
      opened
      returnFocus={false}
      position={width === 0 ? 'bottom-start' : 'bottom-end'}
      middlewares={{ flip: true, shift: { crossAxis: true, padding: 8 } }}
      onChange={(isOpen) => isOpen || close()}
    >
      <Menu.Target>
        <button
          type="button"
          className={classes.menuTarget}
          aria-label={label}
          style={{ left, top, width, height }}
        />
      </Menu.Target>
      {/* Windows sends this event when the Menu key is released, after the focus has moved here. */}
      <Menu.Dropdown onContextMenu={(event) => event.preventDefault()}>{children}</Menu.Dropdown>
    </Menu>
  )
}
