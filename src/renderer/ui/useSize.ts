// Measures an element before the first paint. Mantine's `useElementSize` reports one frame later.
import { useCallback, useState } from 'react'

/** Returns a ref, the width and the height. The sizes are null until the element mounts. */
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
