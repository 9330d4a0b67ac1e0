// The "Add cluster" menu. The start page shows this menu in list view, but not in card view.
import { Button, Menu, Modal } from '@mantine/core'
import {
  IconDeviceDesktopSearch,
  IconHexagons,
  IconPlugConnected,
  IconPlus,
  IconServerCog,
} from '@tabler/icons-react'
import { useState } from 'react'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { useStartSetup } from '../setup/useStartSetup.ts'
import { DiscoveredHostList } from './DiscoveredHosts.tsx'
import { useOpenDemo } from './useOpenDemo.ts'

const icon = { size: 15, stroke: 1.6, 'aria-hidden': true } as const

/** @param hasDemo whether the demo swarm is already in the list */
export function AddClusterMenu({ hasDemo }: { readonly hasDemo: boolean }) {
  const dialogs = useConnectionDialogs()
  const setup = useStartSetup()
  const demo = useOpenDemo()
  const [isSearching, setSearching] = useState(false)
  return (
    <>
      <Menu position="bottom-end" width={240}>
        <Menu.Target>
          <Button
            leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
            loading={setup.busy || demo.busy}
          >
            Add cluster
          </Button>
        </Menu.Target>
        <Menu.Dropdown>
          <Menu.Item leftSection={<IconPlugConnected {...icon} />} onClick={() => dialogs.add()}>
            By address…
          </Menu.Item>
          <Menu.Item leftSection={<IconDeviceDesktopSearch {...icon} />} onClick={() => setSearching(true)}>
            From discovered hosts…
          </Menu.Item>
          <Menu.Item leftSection={<IconServerCog {...icon} />} onClick={() => void setup.start()}>
            Set up a new swarm
          </Menu.Item>
          {!hasDemo && (
            <Menu.Item leftSection={<IconHexagons {...icon} />} onClick={() => void demo.openDemo()}>
              Open the demo swarm
            </Menu.Item>
          )}
        </Menu.Dropdown>
      </Menu>
      <Modal opened={isSearching} onClose={() => setSearching(false)} title="Hosts found on this computer">
        <DiscoveredHostList />
      </Modal>
    </>
  )
}
