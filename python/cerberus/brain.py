"""The former name of a module of the exporter."""

from cerberus_host._export.brain import *  # noqa: F403
