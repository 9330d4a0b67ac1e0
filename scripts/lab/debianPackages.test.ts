import { expect, it } from 'vitest'
import { missingPackages } from './debianPackages.ts'

it('lists a package as missing if none of its programs is installed', () => {
  const needs = { 'docker.io': ['dockerd'], chromium: ['chromium', 'google-chrome'], openssl: ['openssl'] }
  const installed = new Set(['google-chrome', 'openssl'])
  expect(missingPackages(needs, (program) => installed.has(program))).toEqual(['docker.io'])
})
