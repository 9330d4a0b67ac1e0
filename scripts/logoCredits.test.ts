import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { roles } from '../src/renderer/theme/colorRoles.ts'
import { logoSlugs } from '#ui/logo/logos.ts'
import { contrast } from '#testing/renderer/contrast.ts'
import { formatLogoCredits } from './logoCredits.ts'
import { root } from './nodeVersion.mjs'

const css = readFileSync(join(root, 'src/renderer/ui/logo/Logo.module.css'), 'utf8')
const findAll = (pattern: RegExp) => [...css.matchAll(pattern)].map(([, found = '']) => found)

test('exactly the credited logos are bundled', () => {
  expect(findAll(/simple-icons\/icons\/(\w+)/g)).toEqual(logoSlugs.toSorted())
  expect(findAll(/data-logo='(\w+)'/g)).toEqual(logoSlugs.toSorted())
  expect(formatLogoCredits(logoSlugs)).toMatch(/Nextcloud: \S+\nGuidelines: [^]*Umami: \S+\nLicense: MIT/)
})

test('a logo with a license but no notice is rejected', () => {
  expect(() => formatLogoCredits(['keycloak'])).toThrow('has the license custom')
})

test('every logo has a contrast of 3:1 in dark mode', () => {
  const colors = findAll(/--brand: .*(#\w{6})\)?;/g)
  expect(colors).toHaveLength(logoSlugs.length)
  expect(colors.filter((color) => contrast(color, roles.surface.dark) < 3)).toEqual([])
})
