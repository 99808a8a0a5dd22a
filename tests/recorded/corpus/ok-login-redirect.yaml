version: 3
name: ok-login-redirect
duration: 10s
jobs_start: boot
systems:
  pause: {model: program, role: job, parameters: {main: "kit:pause"}}
  web: {model: program, role: service, parameters: {main: ok_forms, environment: {HOST: 0.0.0.0}}}
workload: {system: web, requests: ok-login-redirect.sh}
