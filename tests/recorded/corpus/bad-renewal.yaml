version: 3
name: bad-renewal
duration: 10s
jobs_start: boot
systems:
  pause: {model: program, role: job, parameters: {main: "kit:pause"}}
  web: {model: program, role: service, parameters: {main: bad_renewal, environment: {HOST: 0.0.0.0}}}
workload: {system: web, requests: bad-renewal.sh}
