"""Runs the documented use of a released commit against the programs of today."""
