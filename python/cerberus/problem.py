"""The former name of a module of the exporter."""

from cerberus_host._export.problem import *  # noqa: F403
