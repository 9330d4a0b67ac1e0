// A single tooltip for all elements with `data-tip`, so that long lists do not need a tooltip component per row.
import { Tooltip } from '@mantine/core'
import { useEffect, useState } from 'react'

interface Tip {
  readonly target: HTMLElement
  readonly text: string
}

/** Opens on hover or focus. Closes when the pointer or the focus leaves, and on a click or scroll. */
export function SharedTooltip() {
  const [tip, setTip] = useState<Tip | null>(null)
  useEffect(() => {
    const show = ({ target }: Event) => {
      const found = target instanceof Element ? target.closest<HTMLElement>('[data-tip]') : null
      const text = found?.dataset['tip'] ?? ''
      setTip((previous) => {
        if (found === null || text === '') return null
        return previous?.target === found && previous.text === text ? previous : { target: found, text }
      })
    }
    const hide = () => setTip(null)
    const events = [
      ['pointerover', show],
      ['focusin', show],
      ['focusout', hide],
      ['pointerdown', hide],
      ['scroll', hide],
    ] as const
    for (const [name, listener] of events) document.addEventListener(name, listener, true)
    return () => {
      for (const [name, listener] of events) document.removeEventListener(name, listener, true)
    }
  }, [])
  return tip === null ? null : (
    <Tooltip key={tip.text} opened target={tip.target} label={tip.text} multiline maw={360} />
  )
}
