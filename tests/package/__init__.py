"""Tests of what is installed: packages, the image, the manual and the library."""
