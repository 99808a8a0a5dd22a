"""Recipes for real servers. Each recipe finds the installed binary, configures a cluster and provides a client.

A recipe's file name is its name in scenarios. See docs/servers.md. This file imports nothing, because the client
processes import it.
"""
