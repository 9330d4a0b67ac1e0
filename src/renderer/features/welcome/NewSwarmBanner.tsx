// A banner on the welcome page that starts the setup wizard. It is for users who have servers but no swarm.
import { Button } from '@mantine/core'
import { IconArrowRight } from '@tabler/icons-react'
import { hexagonPath } from '#ui/chart/hexagon.ts'
import { useStartSetup } from '../setup/useStartSetup.ts'
import classes from './WelcomePage.module.css'

/** @param isFirst True if the user has no saved clusters yet, which makes the banner more prominent. */
export function NewSwarmBanner({ isFirst = false }: { readonly isFirst?: boolean }) {
  const { start, busy } = useStartSetup()
  return (
    <section className={classes.hero} data-first={isFirst || undefined}>
      <HeroMark />
      <div className={classes.heroWords}>
        <h2>Set up a new swarm</h2>
        <p>
          Enter servers that you can reach over SSH. Swarmdeck shows you every command first, installs
          anything that is missing, and tests the network between the servers.
        </p>
      </div>
      <div className={classes.heroActions}>
        <Button
          size="md"
          loading={busy}
          rightSection={<IconArrowRight size={15} stroke={1.8} aria-hidden />}
          onClick={() => void start()}
        >
          Set up a swarm
        </Button>
      </div>
    </section>
  )
}

function HeroMark() {
  return (
    <svg
      className={classes.heroMark}
      width="96"
      height="66"
      viewBox="0 0 96 66"
      fill="none"
      aria-hidden="true"
    >
      <g stroke="currentColor" strokeWidth="1.6" strokeLinejoin="round">
        <path d={hexagonPath(17, 18, 15)} strokeDasharray="3 2.4" />
        <path d={hexagonPath(48, 18, 16)} fill="currentColor" />
        <path d={hexagonPath(79, 18, 15)} strokeDasharray="3 2.4" />
        <path d={hexagonPath(32.5, 46, 16)} fill="var(--sd-accent-soft)" />
        <path d={hexagonPath(63.5, 46, 16)} fill="var(--sd-accent-soft)" />
      </g>
    </svg>
  )
}
