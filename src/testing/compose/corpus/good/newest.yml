version: "3.13"
services:
  web:
    image: app:1
    oom_score_adj: -500
    cgroupns_mode: host
    deploy:
      resources:
        limits:
          pids: 50
  zero:
    image: app:1
    oom_score_adj: 0
