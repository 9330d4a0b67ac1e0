// Switches a tab to Docker's JSON. The choice is in the URL, so that links can open either view.
import { Switch } from '@mantine/core'
import { useSearchParams } from 'react-router'

export const useIsJsonView = (): boolean => useSearchParams()[0].get('view') === 'json'

export function JsonSwitch() {
  const [params, setParams] = useSearchParams()
  const isJson = useIsJsonView()
  const toggle = () => {
    const next = new URLSearchParams(params)
    if (isJson) next.delete('view')
    else next.set('view', 'json')
    setParams(next, { replace: true })
  }
  return <Switch label="JSON" checked={isJson} onChange={toggle} />
}
