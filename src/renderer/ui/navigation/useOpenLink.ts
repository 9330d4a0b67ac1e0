import { useEffect, useEffectEvent } from 'react'
import { useSearchParams } from 'react-router'

/** Calls the handler that a link names in `?open=`, and removes the parameter. */
export function useOpenLink(handlers: Readonly<Record<string, () => void>>): void {
  const [params, setParams] = useSearchParams()
  const name = params.get('open')
  const open = useEffectEvent((key: string) => {
    const rest = new URLSearchParams(params)
    rest.delete('open')
    setParams(rest, { replace: true })
    if (Object.hasOwn(handlers, key)) handlers[key]?.()
  })
  useEffect(() => {
    if (name !== null) open(name)
  }, [name])
}
