// The size of an element, known before anything in it is drawn: Mantine's `useElementSize` says it a frame later.
import { useCallback, useState } from 'react'

/** A ref, the width and the height; null until the element is there. */
export function useSize(): readonly [(element: HTMLElement | null) => void, number | null, number | null] {
  const [width, setWidth] = useState<number | null>(null)
  const [height, setHeight] = useState<number | null>(null)
  const ref = useCallback((element: HTMLElement | null) => {
    if (element === null) return undefined
    const measure = (): void => {
      setWidth(element.clientWidth)
      setHeight(element.clientHeight)
    }
    measure()
    const observer = new ResizeObserver(measure)
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  return [ref, width, height]
}
