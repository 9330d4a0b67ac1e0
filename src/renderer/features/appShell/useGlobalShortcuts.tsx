// Registers the global keyboard shortcuts. Unlike a browser, Electron has no shortcuts for back and forward,
// so they are added here.
import { useHotkeys } from '@mantine/hooks'
import { useNavigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { openManual } from '#ui/navigation/openManual.ts'
import { ShortcutList } from './ShortcutList.tsx'

/**
 * The back and forward shortcuts are disabled in text fields, because the same keys move the cursor by
 * word.
 */
export function useGlobalShortcuts(): void {
  const navigate = useNavigate()
  useHotkeys(
    [
      ['mod+,', () => void navigate(address.settings)],
      ['F1', openManual],
    ],
    [],
  )
  useHotkeys([
    ['alt+ArrowLeft', () => void navigate(-1)],
    ['alt+ArrowRight', () => void navigate(1)],
    ['shift+?', () => openDialog('Keyboard', () => <ShortcutList />)],
  ])
}
