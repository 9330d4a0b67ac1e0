// Each sample project gives the same answers under Compose, as a stack, after a reboot and back under Compose.
// The projects that need IPVS are in sameAnswers.vm.ts.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { pinnedImage } from '#shared/imageTags.ts'
import { hasTraefik, obtainTraefik } from '#testing/apps/traefikBinary.ts'
import { ProjectServer } from '#testing/compose/projectServer.ts'
import { runningProjects, SHARED_NETWORK, traefikProjects } from '#testing/compose/runningProjects.ts'
import {
  sampleProjects,
  STOP,
  WEB,
  type ProbeTarget,
  type SampleProject,
} from '#testing/compose/sampleProjects.ts'
import { connectTestApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'
import { importImage, packProgram, pipeToLab } from '#testing/lab/substituteImages.ts'

const projects = [...sampleProjects, ...runningProjects].filter(({ needsIpvs }) => !needsIpvs)
const convertible = projects.filter(({ refused }) => refused === undefined)

/** In another working directory, the container runs but does not listen. */
const edited: SampleProject = {
  name: 'edited',
  files: {
    'compose.yaml': `services:
  web:
    image: ${WEB}
    working_dir: /www
    command: [sh, -c, "ls index.html && httpd; exec sleep 100000"]
    ports: ["8130:80"]
    ${STOP}
`,
  },
  probes: [{ port: 8130, answer: 'web 1.0' }],
}

describe.skipIf(!canStartLab)('the sample projects', { timeout: 600_000 }, () => {
  let lab: FreshLab
  let swarmdeck: LabApp
  let server: ProjectServer

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('databases')
    if (hasTraefik) {
      const archive = packProgram(await obtainTraefik(), 'traefik')
      importImage(
        pipeToLab(lab, 'node1'),
        pinnedImage('traefik'),
        archive,
        'ENTRYPOINT ["traefik"]',
        'EXPOSE 80',
      )
    }
    const target: ProbeTarget = {
      addresses: [lab.address('node1')],
      clientAddress: `${lab.net}.1`,
      run: async (address, [program = '', ...args]) =>
        address === null
          ? (await promisify(execFile)(program, args)).stdout
          : lab.exec('node1', program, ...args),
    }
    swarmdeck = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
    )
    // A conversion waits five minutes for a port before it fails.
    server = new ProjectServer(swarmdeck, target, 420_000)
  }, 600_000)
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
  })

  describe('under Compose', () => {
    it.concurrent.each([...projects, edited])('$name answers', async (project) => {
      await server.start(project)
      await server.waitForAnswers(project)
    })

    it.runIf(hasTraefik).concurrent('Traefik serves two apps on a shared bridge network', async () => {
      await server.sh(`docker network create ${SHARED_NETWORK}`)
      for (const project of traefikProjects) await server.start(project)
      await server.waitForAnswers(...traefikProjects)
    })
  })

  describe('in a conversion', () => {
    it.concurrent('an edited stack that does not answer fails, and the undo brings the app back', async () => {
      const operation = await server.deploy(await server.plan(edited, (text) => text.replace('/www', '/tmp')))
      expect(operation.state, formatOperation(operation)).toBe('failed')
      expect(operation.detail).toContain('8130')
      await server.returnToCompose(edited)
    })

    it.runIf(hasTraefik).concurrent(
      'Traefik keeps serving both apps if the user follows the plan’s advice',
      async () => {
        const { findings } = await server.plan(traefikProjects[0]!)
        const errors = findings.filter(({ severity }) => severity === 'error')
        expect(errors).toMatchObject([{ code: 'plan.projectNetwork' }])
        for (const command of errors[0]?.hint.match(/(?<=“).*?(?=”)/g) ?? []) await server.sh(command)
        await server.waitForAnswers(...traefikProjects)

        for (const project of traefikProjects) {
          const steps = formatOperation(await server.convert(project))
          expect(steps, 'The conversion must check a route').toMatch(/(shop|manual)\.test/)
          for (const each of traefikProjects) await server.expectAnswers(each)
        }
      },
    )

    it.concurrent.each(convertible)('$name keeps its answers', async (project) => {
      await server.convert(project)
    })

    it.concurrent.each(projects.filter(({ refused }) => refused))(
      '$name is refused and keeps running',
      async (project) => {
        const containers = await server.listComposeContainers(project)
        await expect(server.plan(project)).rejects.toMatchObject({
          code: 'compose.invalid',
          message: expect.stringContaining(`${project.refused?.[0]} cannot be deployed`),
        })
        expect(await server.listComposeContainers(project)).toBe(containers)
        await server.expectAnswers(project)
      },
    )
  })

  describe('after a reboot', () => {
    beforeAll(async () => {
      await lab.lab('kill', 'node1')
      await lab.lab('start', 'node1')
      await server.waitForConnection()
    })

    it.concurrent.each(convertible)('$name answers', (project) => server.waitForAnswers(project))
    it.runIf(hasTraefik).concurrent('Traefik serves both apps', () =>
      server.waitForAnswers(...traefikProjects),
    )
  })

  describe('after the return to Compose', () => {
    it.runIf(hasTraefik).concurrent('Traefik serves both apps', async () => {
      for (const project of traefikProjects) {
        await server.returnToCompose(project)
        await server.waitForAnswers(...traefikProjects)
      }
    })

    it.concurrent.each(convertible)('$name answers', (project) => server.returnToCompose(project))
  })
})
