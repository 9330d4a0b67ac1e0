import { globSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { isNodeSupported } from './supportedNode.ts'

it('accepts only versions that have the required SQLite features', () => {
  const versions = ['20.20.2', '22.15.1', '22.16.0', '23.11.1', '24.0.0', '26.1.0']
  expect(versions.filter(isNodeSupported)).toEqual(['22.16.0', '24.0.0', '26.1.0'])
})

it('finds no numbered SQL parameter, which Node.js binds only since 22.20 and 24.7', () => {
  const files = globSync('src/main/**/*.ts').filter((file) => {
    const text = readFileSync(file, 'utf8')
    return text.includes('.prepare(') && /[\s(,=]\?[1-9]/.test(text)
  })
  expect(files).toEqual([])
})
