import { onTestFinished, vi } from 'vitest'
import * as random from '../../demo/random.ts'

/** Moves every tag of the demo engine's registry to another digest until the test ends. */
export function moveDemoTags(): void {
  const { digestOf } = random
  const spy = vi.spyOn(random, 'digestOf').mockImplementation((text) => digestOf(`newer ${text}`))
  onTestFinished(() => spy.mockRestore())
}
