#!/no/such/python
import sys
