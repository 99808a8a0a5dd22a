version: 3
name: library
duration: 10s
jobs_start: boot
systems:
  pause: {model: program, role: job, parameters: {main: "kit:pause"}}
  web: {model: program, role: service, parameters: {main: "library:main", environment: {BUG: none}}}
workload: {system: web, requests: library.sh}
