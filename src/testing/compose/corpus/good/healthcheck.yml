version: "3.8"
services:
  text:
    image: app:1
    healthcheck:
      test: curl -f http://localhost || exit 1
      interval: 1m30s
      timeout: 10s
      retries: 3
      start_period: 40s
  cmd:
    image: app:1
    healthcheck:
      test: ["CMD", "curl", "-f", "http://localhost"]
  cmdShell:
    image: app:1
    healthcheck:
      test: ["CMD-SHELL", "true"]
      retries: 0
      interval: 0s
  disabled:
    image: app:1
    healthcheck:
      disable: true
  none:
    image: app:1
    healthcheck:
      test: ["NONE"]
  timesOnly:
    image: app:1
    healthcheck:
      interval: 5s
  empty:
    image: app:1
    healthcheck: {}
